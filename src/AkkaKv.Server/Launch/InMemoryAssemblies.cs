using System.Reflection;
using System.Runtime.Loader;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>Runs the program from copies of its assemblies in memory, when the process may open only a few files.</summary>
/// <remarks>
/// The runtime keeps two descriptors for each assembly that it loads from a file, about 250 in all. A copy needs none, but processes
/// cannot share its pages.
/// </remarks>
internal sealed class InMemoryAssemblies() : AssemblyLoadContext(nameof(InMemoryAssemblies))
{
    private static readonly Assembly Program = typeof(InMemoryAssemblies).Assembly;

    private readonly ILookup<string, string> _paths = ((string?)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES") ?? "")
        .Split(Path.PathSeparator).ToLookup(static path => Path.GetFileNameWithoutExtension(path), StringComparer.OrdinalIgnoreCase);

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
        using FileStream file = File.OpenRead(path);
        return LoadFromStream(file);
    }
}
