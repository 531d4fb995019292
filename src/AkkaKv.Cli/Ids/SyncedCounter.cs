using System.Buffers.Binary;
using AkkaKv.Ids;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Cli.Ids;

/// <summary>
/// The counter of a ticket server without the network: it issues numbers in blocks, and syncs each block before its first number.
/// </summary>
internal sealed class SyncedCounter(string path, long step, int block) : IDisposable
{
    private readonly StepCounter _counter = new(step, 0, 1);

    private readonly SafeFileHandle _file =
        File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, FileOptions.WriteThrough | FileOptions.DeleteOnClose);

    public long Next()
    {
        if (_counter.Reserved == 0)
            Reserve();
        _counter.TryTake(1, out IdRange range);
        return range.First;
    }

    public void Dispose() => _file.Dispose();

    private void Reserve()
    {
        long bound = _counter.BoundFor(block) ?? throw new InvalidOperationException("The counter has no more numbers.");
        Span<byte> bytes = stackalloc byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, bound);
        RandomAccess.Write(_file, bytes, 0);
        _counter.Raise(bound);
    }
}
