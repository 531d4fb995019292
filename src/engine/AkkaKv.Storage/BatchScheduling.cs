using System.Runtime.InteropServices;

namespace AkkaKv.Storage;

/// <summary>Linux's policy SCHED_BATCH for the calling thread: when it wakes, it does not interrupt a running thread. See ADR 54.</summary>
/// <remarks>Source: the manual page sched(7).</remarks>
public static partial class BatchScheduling
{
    private const int DefaultPolicy = 0;
    private const int BatchPolicy = 3;

    // An operator's choice of another policy stays.
    private static readonly bool IsAvailable = OperatingSystem.IsLinux() && sched_getscheduler(Environment.ProcessId) == DefaultPolicy;

    [ThreadStatic]
    private static bool s_isOn;

    /// <summary>Only a change takes a system call. If that is forbidden, the thread keeps its policy.</summary>
    public static bool IsOn
    {
        get => s_isOn;
        set
        {
            if (value != s_isOn && IsAvailable)
                _ = sched_setscheduler(thread: 0, value ? BatchPolicy : DefaultPolicy, priority: [0]);
            s_isOn = value;
        }
    }

    [LibraryImport("libc")]
    private static partial int sched_getscheduler(int thread);

    [LibraryImport("libc")]
    private static partial int sched_setscheduler(int thread, int policy, ReadOnlySpan<int> priority);
}
