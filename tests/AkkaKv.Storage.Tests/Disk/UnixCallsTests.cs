using System.Runtime.InteropServices;
using AkkaKv.Storage.Disk;
using AkkaKv.Tests;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Tests.Disk;

public sealed class UnixCallsTests : IDisposable
{
    private const int InputOutput = 5;
    private const int NoLocks = 37;
    private const int NotSupportedOnMacOS = 45;

    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [FactExcept(Systems.Windows, "calls libc")]
    public void Only_a_missing_full_sync_falls_back_to_fsync()
    {
        using SafeFileHandle file = File.OpenHandle(_path), closed = new(int.MaxValue, ownsHandle: false);
        var missing = new UnixCalls { FullSyncCall = _ => Fail(NotSupportedOnMacOS) };
        var failing = new UnixCalls { FullSyncCall = _ => Fail(InputOutput) };

        missing.SyncData(file, _path);

        Should.Throw<IOException>(() => missing.SyncData(closed, _path)).Message.ShouldStartWith("fsync of");
        Should.Throw<IOException>(() => failing.SyncData(file, _path)).Message.ShouldStartWith("F_FULLFSYNC of");
    }

    [FactExcept(Systems.Windows, "calls libc")]
    public void A_file_system_without_locks_is_not_reported_as_another_holder() =>
        Should.Throw<IOException>(() => new UnixCalls { LockCall = (_, _) => Fail(NoLocks) }.TryLock(_path, FileAccess.ReadWrite))
            .Message.ShouldStartWith("flock of");

    [FactExcept(Systems.Windows, "calls libc")]
    public void Stat_finds_the_same_inode_as_the_usual_call()
    {
        // glibc exports it from 2.33 on.
        bool hasStat = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "stat", out _);
        (UnixCalls.FileIdByStat(_path)?[..16]).ShouldBe(hasStat ? new UnixCalls().FileIdOf(_path)![..16] : null);
        UnixCalls.FileIdByStat(_path + "-missing").ShouldBeNull();
    }

    private static int Fail(int error)
    {
        Marshal.SetLastPInvokeError(error);
        return -1;
    }
}
