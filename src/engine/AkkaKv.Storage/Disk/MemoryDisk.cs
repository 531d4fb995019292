using System.Collections.Concurrent;

namespace AkkaKv.Storage.Disk;

/// <summary>A directory in memory, which outlives the stores that open it. Each write is durable at once.</summary>
/// <remarks>Safe for concurrent use. As on Unix, a file that is open stays readable after its deletion.</remarks>
/// <param name="directory">Its name in the status and in errors.</param>
public sealed class MemoryDisk(string directory) : IStoreDisk
{
    private readonly ConcurrentDictionary<string, MemoryFile> _files = new(StringComparer.Ordinal);
    private Hold? _hold;

    /// <inheritdoc/>
    public string Directory => directory;

    /// <summary>Always a terabyte. <see cref="StoreOptions.BytesMax"/> makes a disk that can fill up.</summary>
    public long FreeBytes => 1L << 40;

    /// <inheritdoc/>
    public IDisposable Lock()
    {
        var hold = new Hold(this);
        return Interlocked.CompareExchange(ref _hold, hold, null) is null
            ? hold
            : throw new StoreOpenException($"Data directory {directory} is in use. Close the other store first.");
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> List() => [.. _files.Keys.Order(StringComparer.Ordinal)];

    /// <inheritdoc/>
    public IStoreFile Create(string name)
    {
        var file = new MemoryFile();
        return _files.TryAdd(name, file) ? file : throw new IOException($"{directory} has a file {name} already.");
    }

    /// <inheritdoc/>
    public IStoreFile Open(string name) => Find(name);

    /// <inheritdoc/>
    public void Delete(string name) => _files.TryRemove(name, out _);

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        _files[to] = Find(from);
        Delete(from);
    }

    /// <inheritdoc/>
    public void SyncDirectory()
    {
    }

    private MemoryFile Find(string name) =>
        _files.GetValueOrDefault(name) ?? throw new FileNotFoundException($"{directory} has no file {name}.", name);

    private sealed class Hold(MemoryDisk disk) : IDisposable
    {
        public void Dispose() => Interlocked.CompareExchange(ref disk._hold, null, this);
    }

    /// <summary>It has no page for a range of zeros, so a new segment takes no memory.</summary>
    private sealed class MemoryFile : IStoreFile
    {
        private const int PageBytes = 16 << 10;

        private readonly Dictionary<long, byte[]> _pages = [];
        private readonly Lock _lock = new();
        private long _length;

        public long Length => Volatile.Read(ref _length);

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
        {
            lock (_lock)
            {
                for (long at = offset, end = offset + bytes.Length; at < end; at += BytesInPage(at, end))
                {
                    ReadOnlySpan<byte> piece = bytes.Slice((int)(at - offset), BytesInPage(at, end));
                    if (!_pages.TryGetValue(at / PageBytes, out byte[]? page) && piece.ContainsAnyExcept((byte)0))
                        _pages[at / PageBytes] = page = new byte[PageBytes];
                    if (page is not null)
                        piece.CopyTo(page.AsSpan((int)(at % PageBytes)));
                }

                Volatile.Write(ref _length, Math.Max(_length, offset + bytes.Length));
            }
        }

        public int ReadAt(long offset, Span<byte> buffer)
        {
            lock (_lock)
            {
                int count = (int)Math.Clamp(_length - offset, 0, buffer.Length);
                for (long at = offset, end = offset + count; at < end; at += BytesInPage(at, end))
                {
                    Span<byte> piece = buffer.Slice((int)(at - offset), BytesInPage(at, end));
                    if (_pages.TryGetValue(at / PageBytes, out byte[]? page))
                        page.AsSpan((int)(at % PageBytes), piece.Length).CopyTo(piece);
                    else
                        piece.Clear();
                }

                return count;
            }
        }

        public void Sync()
        {
        }

        public void Dispose()
        {
        }

        private static int BytesInPage(long at, long end) => (int)Math.Min(end - at, PageBytes - (at % PageBytes));
    }
}
