using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Storage.Disk;

/// <summary>
/// Keeps a few file descriptors for the store. When the rest of the process has used up all others, the store gives one back to the system
/// and opens its file with it, so that a passing shortage is not taken for a broken disk.
/// </summary>
internal sealed class SpareDescriptors
{
    // Equal on Linux and macOS.
    private const int SystemTableFull = 23; // ENFILE
    private const int ProcessTableFull = 24; // EMFILE

    private const string Nothing = "/dev/null";

    /// <summary>Each lasts for one segment of the log, or for any number of short uses. Windows has no such limit.</summary>
    private static readonly int Count = OperatingSystem.IsWindows() ? 0 : 4;

    private readonly Lock _gate = new();
    private readonly Stack<SafeFileHandle> _spares = new();

    public SpareDescriptors() => Refill();

    /// <summary>The descriptors that are kept now.</summary>
    public int Left
    {
        get
        {
            lock (_gate)
                return _spares.Count;
        }
    }

    /// <summary>Makes a call that needs a descriptor, again with a spare one if there was no other.</summary>
    public T Run<T>(Func<T> call)
    {
        while (true)
        {
            try
            {
                T result = call();
                Refill();
                return result;
            }
            catch (IOException shortage) when (shortage.HResult is ProcessTableFull or SystemTableFull && TryRelease())
            {
                // Another thread may have taken the descriptor that became free: try again while there are spare ones.
            }
        }
    }

    private bool TryRelease()
    {
        lock (_gate)
        {
            bool isLeft = _spares.TryPop(out SafeFileHandle? spare);
            spare?.Dispose();
            return isLeft;
        }
    }

    private void Refill()
    {
        lock (_gate)
        {
            try
            {
                while (_spares.Count < Count)
                    _spares.Push(File.OpenHandle(Nothing));
            }
            catch (IOException)
            {
                // The shortage lasts. The next call tries again.
            }
        }
    }
}
