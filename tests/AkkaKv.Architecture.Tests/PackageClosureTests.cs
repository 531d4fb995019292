using System.Text.Json;
using System.Xml.Linq;

namespace AkkaKv.Architecture.Tests;

/// <summary>The packages that a project brings along, by what the build has resolved.</summary>
public sealed class PackageClosureTests
{
    private const string SqlPackage = "AkkaKv.Persistence.Sql";

    private static readonly string[] Drivers = ["Akka.Persistence.Sql", "Microsoft.Data.Sqlite", "Npgsql", "linq2db", "SQLitePCLRaw.core"];

    [Theory]
    [InlineData("AkkaKv.Hosting")]
    [InlineData("AkkaKv.Server")]
    [InlineData("AkkaKv.ClusterClient")]
    public void Database_drivers_come_only_with_the_package_for_them(string project)
    {
        Dictionary<string, string[]> dependencies = Dependencies();
        IReadOnlySet<string> closure = ClosureOf(project, dependencies);
        closure.ShouldContain("AkkaKv.Api");
        closure.ShouldNotContain(SqlPackage);
        closure.Intersect(Drivers, StringComparer.OrdinalIgnoreCase).ShouldBeEmpty();
        Drivers.Except(ClosureOf(SqlPackage, dependencies), StringComparer.OrdinalIgnoreCase).ShouldBeEmpty();
    }

    [Fact]
    public void The_server_contains_the_package_for_databases_only_when_its_build_asks_for_it()
    {
        var project = SourceTree.ProjectFileOf("AkkaKv.Server");
        XElement reference = project.Descendants("ProjectReference").Single(item => item.Attribute("Include")!.Value.EndsWith(SqlPackage + ".csproj", StringComparison.Ordinal));
        reference.Parent!.Attribute("Condition")!.Value.ShouldBe("'$(WithSql)' == 'true'");
    }

    // What this test program was built from: every project of src, and every package, with its direct dependencies.
    private static Dictionary<string, string[]> Dependencies()
    {
        string path = Path.Combine(AppContext.BaseDirectory, "AkkaKv.Architecture.Tests.deps.json");
        using JsonDocument document = JsonDocument.Parse(File.ReadAllBytes(path));
        JsonElement target = document.RootElement.GetProperty("targets").EnumerateObject().First().Value;
        return target.EnumerateObject().ToDictionary(
            static library => library.Name.Split('/')[0],
            static library => library.Value.TryGetProperty("dependencies", out JsonElement direct)
                ? direct.EnumerateObject().Select(static dependency => dependency.Name).ToArray()
                : [],
            StringComparer.OrdinalIgnoreCase);
    }

    private static HashSet<string> ClosureOf(string project, Dictionary<string, string[]> dependencies)
    {
        var closure = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var next = new Queue<string>([project]);
        while (next.TryDequeue(out string? name))
        {
            foreach (string dependency in dependencies.GetValueOrDefault(name, []).Where(closure.Add))
                next.Enqueue(dependency);
        }

        return closure;
    }
}
