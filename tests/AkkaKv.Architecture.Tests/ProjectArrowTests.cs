using System.Xml.Linq;

namespace AkkaKv.Architecture.Tests;

/// <summary>Which part may know which; a project that is not listed here fails the build until someone decides.</summary>
/// <remarks>A part is a project, or a namespace that shares the project of another part.</remarks>
public sealed class ProjectArrowTests
{
    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["AkkaKv.Api"] = [],
        ["AkkaKv.Ids"] = [],
        ["AkkaKv.Arguments"] = [],
        ["AkkaKv.Aspire"] = ["AkkaKv.Api", "AkkaKv.Client", "AkkaKv.Extensions", "AkkaKv.OpenTelemetry"],
        ["AkkaKv.Aspire.Hosting"] = [],
        ["AkkaKv.Commands"] = ["AkkaKv.Api"],
        ["AkkaKv.Core"] = ["AkkaKv.Api", "AkkaKv.Commands", "AkkaKv.Ids"],
        ["AkkaKv.Wire"] = ["AkkaKv.Api", "AkkaKv.Core", "AkkaKv.Ids"],
        ["AkkaKv.Storage"] = ["AkkaKv.Api", "AkkaKv.Core"],
        ["AkkaKv.Backup"] = ["AkkaKv.Api", "AkkaKv.Core", "AkkaKv.Storage"],
        ["AkkaKv.Simulation"] = ["AkkaKv.Api", "AkkaKv.Arguments", "AkkaKv.Core", "AkkaKv.Ids", "AkkaKv.Storage", "AkkaKv.Wire"],
        ["AkkaKv.Security"] = ["AkkaKv.Api"],
        ["AkkaKv.Serving"] = ["AkkaKv.Api"],
        ["AkkaKv.Listeners"] = ["AkkaKv.Api", "AkkaKv.Security", "AkkaKv.Serving"],
        ["AkkaKv.Node"] =
            ["AkkaKv.Api", "AkkaKv.ClusterClient", "AkkaKv.Core", "AkkaKv.Ids", "AkkaKv.Security", "AkkaKv.Serving", "AkkaKv.Storage",
                "AkkaKv.Backup", "AkkaKv.Wire"],
        ["AkkaKv.Persistence"] = ["AkkaKv.Api", "AkkaKv.Locks"],
        ["AkkaKv.Persistence.Sql"] = ["AkkaKv.Core", "AkkaKv.Node", "AkkaKv.Storage"],
        ["AkkaKv.Management"] = ["AkkaKv.Api", "AkkaKv.Node", "AkkaKv.Security"],
        ["AkkaKv.Testing"] = ["AkkaKv.Api", "AkkaKv.Core", "AkkaKv.Node", "AkkaKv.Serving", "AkkaKv.Storage", "AkkaKv.Wire"],
        ["AkkaKv.EntityFrameworkCore"] = ["AkkaKv.Api", "AkkaKv.Extensions"],
        ["AkkaKv.Client"] = ["AkkaKv.Api"],
        ["AkkaKv.OpenTelemetry"] = ["AkkaKv.Api"],
        ["AkkaKv.ClusterClient"] = ["AkkaKv.Api"],
        ["AkkaKv.Locks"] = ["AkkaKv.Api"],
        ["AkkaKv.Extensions"] = ["AkkaKv.Api", "AkkaKv.Ids", "AkkaKv.Locks"],
        ["AkkaKv.Coordination"] = ["AkkaKv.Api", "AkkaKv.Client"],
        ["AkkaKv.AspNetCore"] = ["AkkaKv.Api", "AkkaKv.Security", "AkkaKv.Listeners", "AkkaKv.Serving"],
        ["AkkaKv.Grpc"] = ["AkkaKv.Api", "AkkaKv.AspNetCore", "AkkaKv.Listeners", "AkkaKv.Serving"],
        ["AkkaKv.Redis"] = ["AkkaKv.Api", "AkkaKv.Commands", "AkkaKv.Listeners", "AkkaKv.Serving"],
        ["AkkaKv.Server"] =
            ["AkkaKv.Api", "AkkaKv.Arguments", "AkkaKv.AspNetCore", "AkkaKv.Node", "AkkaKv.Persistence.Sql", "AkkaKv.Redis",
                "AkkaKv.Grpc", "AkkaKv.Security", "AkkaKv.Serving"],
        ["AkkaKv.Cli"] = ["AkkaKv.Api", "AkkaKv.Arguments", "AkkaKv.Backup", "AkkaKv.Client", "AkkaKv.Commands", "AkkaKv.Ids", "AkkaKv.Security", "AkkaKv.Storage"],
    };

    private static readonly Dictionary<string, string> Hosts = new(StringComparer.Ordinal)
    {
        ["AkkaKv.Commands"] = "AkkaKv.Core",
        ["AkkaKv.Backup"] = "AkkaKv.Storage",
        ["AkkaKv.Security"] = "AkkaKv.Serving",
        ["AkkaKv.Listeners"] = "AkkaKv.AspNetCore",
    };

    public static TheoryData<string> Parts() => [.. Allowed.Keys];

    public static string ProjectOf(string part) => Hosts.GetValueOrDefault(part, part);

    [Theory]
    [MemberData(nameof(SourceTree.Projects), MemberType = typeof(SourceTree))]
    public void A_project_references_what_the_design_allows(string name)
    {
        Allowed.ShouldContainKey(name, $"{name} has no place in the arrows: add it to this test and to docs/internals/architecture.md");
        var project = SourceTree.ProjectFileOf(name);
        project.Descendants("ProjectReference")
            .Select(reference => Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value.Replace('\\', '/')))
            .ShouldBe(ProjectsAllowedFor(name), ignoreOrder: true);
    }

    [Theory]
    [MemberData(nameof(SourceTree.Projects), MemberType = typeof(SourceTree))]
    public void Compiled_code_uses_only_projects_that_its_own_project_references(string name) =>
        SourceTree.AssemblyOf(name).GetReferencedAssemblies()
            .Select(reference => reference.Name!)
            .Where(reference => reference.StartsWith("AkkaKv.", StringComparison.Ordinal))
            .Except(ProjectsAllowedFor(name))
            .ShouldBeEmpty();

    [Theory]
    [MemberData(nameof(Parts))]
    public void A_part_uses_only_the_parts_that_the_design_allows_also_where_they_share_a_project(string part)
    {
        (Type From, Type To)[] uses = [.. IlReferences.Types(SourceTree.AssemblyOf(ProjectOf(part))).Where(use => PartOf(use.From) == part)];

        uses.ShouldNotBeEmpty();
        uses.Where(use => PartOf(use.To) is { } used && used != part && !Allowed[part].Contains(used))
            .Select(use => $"{use.From.FullName} uses {use.To.FullName}").ShouldBeEmpty();
    }

    [Fact]
    public void The_product_has_few_projects_and_packages()
    {
        string[] projects = [.. SourceTree.Files("src", "*.csproj")];

        projects.Length.ShouldBeLessThanOrEqualTo(26);
        projects.Concat(SourceTree.Files("templates", "*.csproj"))
            .Count(path => SourceTree.Lines(path).Any(line => line.Contains("<IsPackable>true"))).ShouldBeLessThanOrEqualTo(21);
    }

    [Theory]
    [InlineData("AkkaKv.Api", "System.IO.Hashing")]
    [InlineData("AkkaKv.AspNetCore")]
    [InlineData("AkkaKv.Core")]
    [InlineData("AkkaKv.Ids")]
    [InlineData("AkkaKv.Storage")]
    [InlineData("AkkaKv.Client")]
    public void Pure_projects_take_no_package_but_the_listed_abstractions(string name, params string[] abstractions)
    {
        var project = SourceTree.ProjectFileOf(name);
        project.Descendants("PackageReference").Select(package => package.Attribute("Include")?.Value).ShouldBe(abstractions);
    }

    [Fact]
    public void Only_the_node_its_packages_the_lease_and_the_cluster_client_use_Akka_types()
    {
        string[] users =
        [
            "AkkaKv.Node", "AkkaKv.Persistence.Sql", "AkkaKv.ClusterClient", "AkkaKv.Coordination", "AkkaKv.Management",
            "AkkaKv.Persistence",
        ];
        foreach (string path in SourceTree.CSharpFiles(SourceTree.Sources).Where(path => !users.Any(project => IsIn(path, project))))
            SourceTree.Lines(path).ShouldNotContain(line => line.StartsWith("using Akka.", StringComparison.Ordinal), path);
    }

    [Fact]
    public void NuGet_config_names_no_source() =>
        XDocument.Load(Path.Combine(SourceTree.Root, "NuGet.config")).Descendants("packageSources").ShouldBeEmpty();

    private static IEnumerable<string> ProjectsAllowedFor(string project) =>
        Allowed.Where(part => ProjectOf(part.Key) == project).SelectMany(part => part.Value).Select(ProjectOf).Except([project]);

    // Null for a type of a package. In a shared project it is also null for one of the compiler, and for one in a linked file.
    private static string? PartOf(Type type)
    {
        string project = type.Assembly.GetName().Name is var name && name == "akkakv" ? "AkkaKv.Cli" : name!;
        if (!Hosts.ContainsValue(project))
            return Allowed.ContainsKey(project) ? project : null;
        return Allowed.Keys.FirstOrDefault(part => ProjectOf(part) == project && $"{type.Namespace}.".StartsWith(part + ".", StringComparison.Ordinal));
    }

    private static bool IsIn(string path, string project) => path.Contains($"{project}/", StringComparison.Ordinal);
}
