using System.Xml.Linq;
using PublicApiGenerator;

namespace AkkaKv.Architecture.Tests;

/// <summary>The public API of a package changes only together with its <c>PublicAPI.txt</c>, so that a review sees the change.</summary>
public sealed class PublicApiTests
{
    private const string UpdateVariable = "AKKAKV_UPDATE_API";

    public static TheoryData<string> Libraries() => [.. SourceTree.Projects().Cast<string>().Where(IsLibraryForUsers)];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void A_library_has_the_approved_API(string project)
    {
        string path = Path.Combine(SourceTree.Root, "src", project, "PublicAPI.txt");
        string[] found = ApiOf(project);
        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
            File.WriteAllText(path, string.Join('\n', found) + "\n");
        string[] approved = File.Exists(path) ? File.ReadAllLines(path) : [];

        string[] changes = [.. approved.Except(found).Select(line => "-" + line), .. found.Except(approved).Select(line => "+" + line)];
        Assert.True(found.SequenceEqual(approved), $"""
            The API differs from src/{project}/PublicAPI.txt. If that is intended, run this and commit the file:
              {UpdateVariable}=1 dotnet test tests/AkkaKv.Architecture.Tests -c Release --filter {nameof(PublicApiTests)}
            {string.Join('\n', changes.Take(20))}
            """);
    }

    private static string[] ApiOf(string project) => SourceTree.AssemblyOf(project).GeneratePublicApi(new ApiGeneratorOptions
    {
        IncludeAssemblyAttributes = false,
        TreatRecordsAsClasses = false,
        ExcludeAttributes = ["System.Runtime.CompilerServices.AsyncIteratorStateMachineAttribute"],

        // The default hides Microsoft.*, where the registration methods are.
        DenyNamespacePrefixes = [],
    }).ReplaceLineEndings("\n").TrimEnd().Split('\n');

    private static bool IsLibraryForUsers(string project)
    {
        var file = XDocument.Load(Path.Combine(SourceTree.Root, "src", project, project + ".csproj"));
        bool Is(string property) => file.Descendants(property).Any(element => element.Value == "true");
        return Is("IsPackable") && !Is("IsImplementation") && !file.Descendants("ToolCommandName").Any();
    }
}
