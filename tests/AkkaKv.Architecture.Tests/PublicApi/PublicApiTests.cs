using System.ComponentModel;
using System.Reflection;
using AkkaKv.Tests.Shared;
using PublicApiGenerator;

namespace AkkaKv.Architecture.Tests.PublicApi;

/// <summary>
/// The public API is what the manual and the samples name, with the types that these expose. It changes only together with a
/// library's <c>PublicAPI.txt</c>, so that a review sees the change.
/// </summary>
public sealed class PublicApiTests
{
    private const string UpdateVariable = "AKKAKV_UPDATE_API";

    private static readonly Type[] PublicTypes = [.. Libraries().Select(row => row.Data).SelectMany(PublicTypesOf)];
    private static readonly HashSet<Type> Documented = DocumentedTypes.Among(PublicTypes, ManualIdentifiers.Read());

    public static TheoryData<string> Libraries() => [.. SourceTree.Projects().Select(row => row.Data).Where(IsLibraryForUsers)];

    [Theory]
    [MemberData(nameof(Libraries))]
    public void A_library_has_the_approved_API(string project)
    {
        string path = Path.Combine(SourceTree.Root, SourceTree.FolderOf(project), "PublicAPI.txt");
        string[] found = ApiOf(project);
        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
            File.WriteAllText(path, string.Join('\n', found) + "\n");
        string[] approved = File.Exists(path) ? File.ReadAllLines(path) : [];

        string[] changes = [.. approved.Except(found).Select(line => "-" + line), .. found.Except(approved).Select(line => "+" + line)];
        Assert.True(found.SequenceEqual(approved), $"""
            The API differs from {SourceTree.FolderOf(project)}/PublicAPI.txt. If that is intended, run this and commit the file:
              {UpdateVariable}=1 dotnet test tests/AkkaKv.Architecture.Tests -c Release --filter {nameof(PublicApiTests)}
            {string.Join('\n', changes.Take(20))}
            """);
    }

    [Fact]
    public void A_public_type_is_named_by_the_manual_or_a_sample_or_exposed_by_one_that_is()
    {
        // C# needs a public type for the signatures of the core's public types. Such a one is hidden from the users' editors.
        IEnumerable<Type> hidden = PublicTypesOf("AkkaKv.Core").SelectMany(DocumentedTypes.ExposedBy)
            .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>()?.State == EditorBrowsableState.Never);

        PublicTypes.Except(Documented).Except(hidden).ShouldBeEmpty("Make these types internal, or describe them in the manual.");
    }

    [Fact]
    public void The_public_API_exposes_no_type_of_an_implementation_library() => Documented.Except(PublicTypes).ShouldBeEmpty();

    [Fact]
    public void The_public_API_has_every_released_type() => ReleasedNames.MustRemain("api", Documented.Select(type => type.FullName!));

    [Theory]
    [InlineData("Use an `IBucket<T>`.", typeof(Api.Buckets.IBucket<>), true)]
    [InlineData("Use an `IBucket<T>`.", typeof(Api.Buckets.Entry<>), true)]
    [InlineData("Use an `IBucket<T>`.", typeof(Client.AkkaKvClient), false)]
    [InlineData("Use an IBucket.", typeof(Api.Buckets.IBucket<>), false)]
    [InlineData("```csharp\napp.MapAkkaKvGrpc();\n```", typeof(Grpc.AkkaKvGrpc), true)]
    public void A_page_documents_the_types_that_its_code_names_or_reaches(string page, Type type, bool isDocumented) =>
        DocumentedTypes.Among(PublicTypes, ManualIdentifiers.OfPage(page).ToHashSet(StringComparer.Ordinal))
            .Contains(type).ShouldBe(isDocumented);

    // The compiler makes types with special names for extension blocks.
    private static IEnumerable<Type> PublicTypesOf(string project) =>
        SourceTree.AssemblyOf(project).GetExportedTypes().Where(type => !type.IsSpecialName);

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
        var file = SourceTree.ProjectFileOf(project);
        bool Is(string property) => file.Descendants(property).Any(element => element.Value == "true");
        return Is("IsPackable") && !file.Descendants("ToolCommandName").Any();
    }
}
