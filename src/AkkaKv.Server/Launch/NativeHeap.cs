using System.Runtime.InteropServices;

namespace AkkaKv.Server.Launch;

/// <summary>Returns the free memory of the C library to the system.</summary>
/// <remarks>
/// The runtime allocates there, for example while it compiles. glibc keeps freed memory in up to eight arenas for each core, so a node
/// grows as its threads come and go: by 40 MB in twenty minutes of the soak.
/// </remarks>
internal static class NativeHeap
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate int Trim(nuint bytesKept);

    /// <returns>The timer that repeats it; null with a C library that has no such call.</returns>
    public static ITimer? TrimRegularly(TimeProvider clock)
    {
        if (!NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "malloc_trim", out nint address))
            return null;
        Trim trim = Marshal.GetDelegateForFunctionPointer<Trim>(address);
        return clock.CreateTimer(_ => trim(0), null, Interval, Interval);
    }
}
