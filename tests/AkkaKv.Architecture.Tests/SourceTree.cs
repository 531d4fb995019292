using System.Reflection;
using System.Runtime.CompilerServices;
using System.Xml.Linq;

namespace AkkaKv.Architecture.Tests;

/// <summary>The checkout that these tests were built from.</summary>
internal static class SourceTree
{
    public static string Root { get; } = FindRoot();

    /// <summary>The C# files under a folder of the checkout, without build output, as paths relative to the root.</summary>
    public static IReadOnlyList<string> CSharpFiles(params string[] folders) =>
        [.. folders.SelectMany(folder => Files(folder, "*.cs")).Order(StringComparer.Ordinal)];

    /// <summary>The files under a folder of the checkout that match a pattern, without build output, as paths relative to the root.</summary>
    public static IReadOnlyList<string> Files(string folder, string pattern) => new[] { Path.Combine(Root, folder) }
        .Where(Directory.Exists)
        .SelectMany(path => Directory.EnumerateFiles(path, pattern, SearchOption.AllDirectories))
        .Select(path => Path.GetRelativePath(Root, path).Replace('\\', '/'))
        .Where(path => !path.Contains("/obj/", StringComparison.Ordinal) && !path.Contains("/bin/", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal)
        .ToArray();

    public static string[] Lines(string relative) => File.ReadAllLines(Path.Combine(Root, relative));

    /// <summary>The folders of the product and of its simulator.</summary>
    public static string[] Sources { get; } = ["src", "tests/AkkaKv.Simulation"];

    /// <summary>The names of their projects.</summary>
    public static TheoryData<string> Projects() => [.. ProjectFolders.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The folder of such a project, relative to the root.</summary>
    public static string FolderOf(string project) => ProjectFolders[project];

    public static XDocument ProjectFileOf(string project) => XDocument.Load(Path.Combine(Root, FolderOf(project), project + ".csproj"));

    /// <summary>The compiled code of such a project.</summary>
    public static Assembly AssemblyOf(string project) =>
        Assembly.Load(ProjectFileOf(project).Descendants("AssemblyName").FirstOrDefault()?.Value ?? project);

    private static Dictionary<string, string> ProjectFolders => field ??= Sources.SelectMany(folder => Files(folder, "*.csproj"))
        .ToDictionary(path => Path.GetFileNameWithoutExtension(path), path => path[..path.LastIndexOf('/')], StringComparer.Ordinal);

    private static string FindRoot([CallerFilePath] string here = "")
    {
        // The build may map source paths away; then the folder above the test binary is as good a start.
        foreach (string start in new[] { Path.GetDirectoryName(here) ?? "", AppContext.BaseDirectory })
        {
            for (string? folder = start; !string.IsNullOrEmpty(folder); folder = Path.GetDirectoryName(folder))
            {
                if (File.Exists(Path.Combine(folder, "AkkaKv.sln")))
                    return folder;
            }
        }

        throw new InvalidOperationException("The folder with AkkaKv.sln lies above this file or above the test binary; it was found in neither.");
    }
}
