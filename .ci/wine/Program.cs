// usage: dotnet PROGRAM.dll [ARGUMENT...]
using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;

Assembly program = Load(args[0]);
Assembly.SetEntryAssembly(program);
return program.EntryPoint!.Invoke(null, [args[1..]]) as int? ?? 0;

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
