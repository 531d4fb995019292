using System.Reflection;
using System.Runtime.Loader;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>Runs the program from copies of its assemblies in memory, when the process may open only a few files.</summary>
/// <remarks>
/// The runtime keeps two descriptors for each assembly that it loads from a file, about 250 in all. A copy needs none, but the system
/// can neither share nor evict its pages, and precompiled code is in memory twice. So the large assemblies stay in their files, as far as
/// the process has more descriptors than a node needs.
/// </remarks>
internal sealed class InMemoryAssemblies() : AssemblyLoadContext(nameof(InMemoryAssemblies))
{
    private const int LargeBytes = 1 << 20;
    private const int FilesOfAssembly = 2;

    private static readonly Assembly Program = typeof(InMemoryAssemblies).Assembly;

    private readonly ILookup<string, string> _paths = ((string?)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") ?? "")
        .Split(Path.PathSeparator).ToLookup(static path => Path.GetFileNameWithoutExtension(path), StringComparer.OrdinalIgnoreCase);

    private long _spareFiles = NodeBudget.OfProcess.Files - NodeBudget.FilesMin;

    /// <summary>False in the copy, which has no location.</summary>
    public static bool AreNeeded => NodeBudget.OfProcess.IsShortOfFiles && Program.Location.Length > 0;

    /// <returns>The exit code.</returns>
    public int RunProgram(string[] arguments)
    {
        using ContextualReflectionScope scope = EnterContextualReflection();
        MethodInfo main = LoadFromAssemblyName(Program.GetName()).EntryPoint!;
        return (int)main.Invoke(null, BindingFlags.DoNotWrapExceptions, binder: null, [arguments], culture: null)!;
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name == typeof(object).Assembly.GetName().Name || _paths[assemblyName.Name!].FirstOrDefault() is not { } path)
            return null;
        if (new FileInfo(path).Length >= LargeBytes && !IsInDefaultContext(path) && Interlocked.Add(ref _spareFiles, -FilesOfAssembly) >= 0)
            return LoadFromAssemblyPath(path);
        using FileStream file = File.OpenRead(path);
        return LoadFromStream(file);
    }

    // Only one context can run the precompiled code of a file, and the copy of the program must have no location.
    private static bool IsInDefaultContext(string path) => Default.Assemblies.Any(loaded => !loaded.IsDynamic && loaded.Location == path);
}
