// usage: dotnet PROGRAM.dll [ARGUMENT...], or dotnet test TESTS.dll SKIPS.txt [PATTERN]
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using TestHost;

if (args is ["test", var tests, var skips, .. var pattern])
    Environment.Exit(await new QuickTests(File.ReadAllLines(skips)).RunAsync(Load(tests), pattern.FirstOrDefault("")));
return Load(args[0]).EntryPoint!.Invoke(null, [args[1..]]) as int? ?? 0;

static Assembly Load(string file)
{
    string path = Path.GetFullPath(file);
    var resolver = new AssemblyDependencyResolver(path);
    AppContext.SetData("APP_CONTEXT_BASE_DIRECTORY", Path.GetDirectoryName(path) + Path.DirectorySeparatorChar);
    AssemblyLoadContext.Default.Resolving += (context, name) =>
        resolver.ResolveAssemblyToPath(name) is { } found ? context.LoadFromAssemblyPath(found) : null;
    AssemblyLoadContext.Default.ResolvingUnmanagedDll += (_, name) =>
        resolver.ResolveUnmanagedDllToPath(name) is { } found ? NativeLibrary.Load(found) : 0;
    return Assembly.LoadFrom(path);
}
