using System.Runtime.InteropServices;

namespace AkkaKv.Server.Launch;

/// <summary>A core dump has the private keys, values and passwords of a node. A manifest of Kubernetes cannot forbid one.</summary>
internal static class CoreDumps
{
    // RLIMIT_CORE, on Linux and macOS.
    private const int Resource = 4;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int SetLimit(int resource, nuint[] softAndHard);

    /// <summary>Lowering a limit needs no privilege. The runtime's own dumps (DOTNET_DbgEnableMiniDump) still work.</summary>
    public static void Forbid()
    {
        if (NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "setrlimit", out nint address))
            _ = Marshal.GetDelegateForFunctionPointer<SetLimit>(address)(Resource, [0, 0]);
    }
}
