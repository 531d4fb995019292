using System.Runtime.CompilerServices;

namespace AkkaKv.Architecture.Tests.Snippets;

/// <summary>Compiles the manual of the last release against this build. <c>.ci/compat</c> provides the pages, and runs the programs.</summary>
public sealed class ReleasedSnippetTests
{
    private static readonly string Manual = Environment.GetEnvironmentVariable("AKKAKV_PREVIOUS_MANUAL") ?? "";

    [ManualFact]
    public void The_code_of_the_released_manual_compiles()
    {
        // The excerpts are built with their samples.
        Snippet[] snippets =
        [
            .. Directory.EnumerateFiles(Manual, "*.md", SearchOption.AllDirectories)
                .SelectMany(path => Snippet.Parse(Path.GetRelativePath(Manual, path), File.ReadAllText(path)))
                .Where(snippet => snippet.Sample.Length == 0),
        ];

        snippets.ShouldNotBeEmpty();
        snippets.SelectMany(snippet => SnippetCompiler.ErrorsOf(snippet.Source, ProgramOf(snippet))).ToArray().ShouldBeEmpty();
    }

    private static string ProgramOf(Snippet snippet) => Path.Combine(Manual, $"{snippet.Page.Replace('/', '-')}-{snippet.Line}.dll");

    private sealed class ManualFactAttribute : FactAttribute
    {
        public ManualFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
            : base(file, line) => Skip = Manual.Length > 0 ? null : "needs the manual of the last release; run .ci/compat samples";
    }
}
