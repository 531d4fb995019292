using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaKv.Architecture.Tests.Snippets;

/// <summary>Compiles a text as a file of an ASP.NET Core project that has the references of this test project.</summary>
internal static class SnippetCompiler
{
    private const string MissingMain = "CS5001";

    private static readonly string[] ImplicitUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Net.Http.Json", "System.Threading",
        "System.Threading.Tasks", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection",
        "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    private static readonly CSharpCompilation Empty = CSharpCompilation.Create(
        "Snippet",
        [CSharpSyntaxTree.ParseText(string.Concat(ImplicitUsings.Select(name => $"global using {name};")))],
        PathsIn("references.txt").Select(path => MetadataReference.CreateFromFile(path)),
        new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));

    private static readonly CSharpGeneratorDriver Generators = CSharpGeneratorDriver.Create(PathsIn("generators.txt")
        .SelectMany(path => Assembly.LoadFrom(path).GetExportedTypes())
        .Where(type => type.IsAssignableTo(typeof(IIncrementalGenerator)))
        .Select(type => (IIncrementalGenerator)Activator.CreateInstance(type)!)
        .ToArray());

    /// <param name="programPath">Receives the program, if the code has no error and has statements to run.</param>
    public static IEnumerable<string> ErrorsOf(string code, string? programPath = null)
    {
        Generators.RunGeneratorsAndUpdateCompilation(Empty.AddSyntaxTrees(CSharpSyntaxTree.ParseText(code)), out var program, out var found);
        Diagnostic[] errors = [.. found.Concat(program.GetDiagnostics()).Where(one => one.Severity == DiagnosticSeverity.Error)];
        if (programPath is not null && errors.Length == 0)
            program.Emit(programPath).Success.ShouldBeTrue(programPath);
        return errors.Where(error => error.Id != MissingMain).Select(error => error.ToString());
    }

    // The project file writes these lists.
    private static string[] PathsIn(string list) => File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, list));
}
