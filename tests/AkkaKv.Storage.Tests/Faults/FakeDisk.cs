using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Tests.Faults;

/// <summary>Which unsynced writes survive a power failure.</summary>
public enum Survival
{
    /// <summary>All writes survive: the process was killed.</summary>
    All,

    /// <summary>No write survives: the system had not begun to write.</summary>
    Nothing,

    /// <summary>Any part survives in any order, in pieces of 16 bytes: worse than real disks.</summary>
    AnyPieces,
}

/// <summary>The power failed. Not an <see cref="IOException"/>, so no store catches it.</summary>
public sealed class PowerCutException() : Exception("the power failed");

/// <summary>A disk in memory that tracks which data is durable and fails on demand.</summary>
public sealed class FakeDisk : IStoreDisk
{
    private const int PieceBytes = 16;

    private readonly Lock _gate = new();
    private Dictionary<string, FakeFile> _names = new(StringComparer.Ordinal);
    private Dictionary<string, FakeFile> _durableNames = new(StringComparer.Ordinal);
    private bool _locked;

    public string Directory => "/fake";

    /// <summary>The bytes that can be written before the power fails, in the middle of a write.</summary>
    public long BytesUntilPowerCut { get; set; } = long.MaxValue;

    /// <summary>The power fails in the n-th call from now on that changes the disk; 0 for never.</summary>
    public int CallsUntilPowerCut { get; set; }

    public long BytesWritten { get; private set; }

    /// <summary>Positions, in the stream of all written bytes, of long runs of zeros.</summary>
    public IList<(long From, long To)> ZeroRuns { get; } = [];

    public int Syncs { get; private set; }

    public bool FailSyncs { get; set; }

    public bool FailWrites { get; set; }

    /// <summary>The files whose reads fail.</summary>
    public ISet<IStoreFile> Unreadable { get; } = new HashSet<IStoreFile>();

    public bool FailCreates { get; set; }

    /// <summary>A rename to this name finds the disk full.</summary>
    public string? NameWithoutSpace { get; set; }

    public bool FailFreeBytes { get; set; }

    /// <summary>The size of the disk.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>The disk claims to have space, as one with a quota for the user does.</summary>
    public bool HidesQuota { get; set; }

    public long UsedBytes
    {
        get
        {
            lock (_gate)
                return _names.Values.Sum(file => file.Length);
        }
    }

    public long FreeBytes
    {
        get
        {
            if (FailFreeBytes)
                throw new IOException("injected: statfs failed");
            return HidesQuota ? long.MaxValue / 2 : Math.Max(0, CapacityBytes - UsedBytes);
        }
    }

    /// <summary>Called in each sync before it takes effect; may block.</summary>
    public Action? OnSync { get; set; }

    /// <summary>Called before each call that changes the disk; may block.</summary>
    public Action? OnChange { get; set; }

    /// <summary>Called before each read.</summary>
    public Action? OnRead { get; set; }

    /// <summary>Each read would wait for the disk.</summary>
    public bool MissesPageCache { get; set; }

    public IDisposable Lock()
    {
        if (_locked)
            throw new StoreOpenException("in use");
        _locked = true;
        return new Release(this);
    }

    // The writer and the compaction use the directory at the same time.
    public IReadOnlyList<string> List()
    {
        lock (_gate)
            return _names.Keys.Order(StringComparer.Ordinal).ToList();
    }

    public IStoreFile Create(string name)
    {
        CountCall();
        if (FailCreates)
            throw new IOException("injected: input/output error");
        var file = new FakeFile(this);
        lock (_gate)
            _names.Add(name, file);
        return file;
    }

    public IStoreFile Open(string name)
    {
        lock (_gate)
            return _names.GetValueOrDefault(name) ?? throw new FileNotFoundException(name);
    }

    public void Delete(string name)
    {
        CountCall();
        lock (_gate)
            _names.Remove(name);
    }

    public bool TryShrink(string name, long length) => Open(name).TryShrinkDeleted(length);

    public void Rename(string from, string to)
    {
        CountCall();
        if (to == NameWithoutSpace)
            throw new DiskFullException("injected: no space left on device");
        lock (_gate)
        {
            _names[to] = (FakeFile)Open(from);
            _names.Remove(from);
        }
    }

    public void SyncDirectory()
    {
        CountCall();
        lock (_gate)
            _durableNames = new(_names, StringComparer.Ordinal);
    }

    /// <summary>The number of times that a deleted file was shrunk.</summary>
    public int Shrinks { get; private set; }

    /// <summary>Called with the bytes that a deleted file loses.</summary>
    public Action<long>? OnShrink { get; set; }

    /// <summary>The current content of a file, to inspect or to corrupt.</summary>
    public byte[] Content(string name) => _names[name].Current;

    public void Flip(string name, int offset)
    {
        _names[name].Current[offset] ^= 0x10;
        if (offset < _names[name].Durable.Length)
            _names[name].Durable[offset] ^= 0x10;
    }

    /// <summary>An independent, unlocked copy as another process would find it.</summary>
    public FakeDisk Restart(Survival survival, RandomSource? random = null)
    {
        var next = new FakeDisk();
        bool namesSurvive = survival == Survival.All || (survival == Survival.AnyPieces && random!.Next(2) == 0);
        foreach ((string name, FakeFile file) in (namesSurvive ? _names : _durableNames).OrderBy(pair => pair.Key, StringComparer.Ordinal))
            next._names.Add(name, file.Restart(next, survival, random));
        if (survival != Survival.All)
        {
            next._durableNames = new(next._names, StringComparer.Ordinal);
            return next;
        }

        foreach ((string name, FakeFile file) in _durableNames)
            next._durableNames.Add(name, next._names.GetValueOrDefault(name) ?? file.Restart(next, survival, random));
        return next;
    }

    private void CountCall()
    {
        OnChange?.Invoke();
        if (CallsUntilPowerCut > 0 && --CallsUntilPowerCut == 0)
            throw new PowerCutException();
    }

    private sealed class Release(FakeDisk disk) : IDisposable
    {
        public void Dispose() => disk._locked = false;
    }

    private sealed class FakeFile(FakeDisk disk) : IStoreFile
    {
        private List<(long Offset, byte[] Bytes)> _pending = [];

        public byte[] Current { get; private set; } = [];

        public byte[] Durable { get; private set; } = [];

        public long Length => Current.Length;

        public void WriteAt(long offset, ReadOnlySpan<byte> bytes)
        {
            disk.CountCall();
            if (disk.FailWrites)
                throw new IOException("injected: input/output error");
            if (offset + bytes.Length > Length && disk.UsedBytes + offset + bytes.Length - Length > disk.CapacityBytes)
                throw new DiskFullException("injected: no space left on device");
            bool cut = bytes.Length > disk.BytesUntilPowerCut;
            if (cut)
                bytes = bytes[..(int)disk.BytesUntilPowerCut];
            disk.BytesUntilPowerCut -= bytes.Length;
            if (bytes.Length > 1000 && bytes.IndexOfAnyExcept((byte)0) < 0)
                disk.ZeroRuns.Add((disk.BytesWritten, disk.BytesWritten + bytes.Length));
            disk.BytesWritten += bytes.Length;
            lock (disk._gate)
            {
                Current = Apply(Current, offset, bytes);
                _pending.Add((offset, bytes.ToArray()));
            }

            if (cut)
                throw new PowerCutException();
        }

        public int? ReadCached(long offset, Span<byte> buffer) => disk.MissesPageCache ? null : ReadAt(offset, buffer);

        public int ReadAt(long offset, Span<byte> buffer)
        {
            disk.OnRead?.Invoke();
            lock (disk._gate)
            {
                if (disk.Unreadable.Contains(this))
                    throw new IOException("injected: read failed", hresult: 5);
                int count = (int)Math.Clamp(Current.Length - offset, 0, buffer.Length);
                Current.AsSpan((int)offset, count).CopyTo(buffer);
                return count;
            }
        }

        public void Sync()
        {
            disk.CountCall();
            disk.OnSync?.Invoke();
            disk.Syncs++;
            if (disk.FailSyncs)
            {
                // As Linux does: the pages are marked clean and will never be written.
                _pending.Clear();
                throw new IOException("injected: fdatasync failed");
            }

            foreach ((long offset, byte[] bytes) in _pending)
                Durable = Apply(Durable, offset, bytes);
            _pending.Clear();
        }

        public void Dispose()
        {
        }

        public bool TryAllocate(long offset, long bytes)
        {
            WriteAt(offset + bytes - 1, [0]);
            return true;
        }

        // The worst case: the new length is durable at once.
        public bool TryShrinkDeleted(long length)
        {
            disk.CountCall();
            disk.Shrinks++;
            disk.OnShrink?.Invoke(Current.Length - length);
            (Current, Durable) = (Current[..(int)length], Durable[..(int)Math.Min(length, Durable.Length)]);
            return true;
        }

        public FakeFile Restart(FakeDisk next, Survival survival, RandomSource? random)
        {
            var file = new FakeFile(next) { Durable = (byte[])Durable.Clone() };
            if (survival == Survival.All)
            {
                file.Current = (byte[])Current.Clone();
                file._pending = [.. _pending];
                return file;
            }

            if (survival == Survival.AnyPieces)
            {
                foreach ((long offset, byte[] bytes) in _pending)
                    file.ApplySome(offset, bytes, random!);
            }

            file.Current = (byte[])file.Durable.Clone();
            return file;
        }

        private void ApplySome(long offset, byte[] bytes, RandomSource random)
        {
            for (int at = 0; at < bytes.Length; at += PieceBytes)
            {
                if (random.Next(2) == 0)
                    Durable = Apply(Durable, offset + at, bytes.AsSpan(at, Math.Min(PieceBytes, bytes.Length - at)));
            }
        }

        private static byte[] Apply(byte[] content, long offset, ReadOnlySpan<byte> bytes)
        {
            if (content.Length < offset + bytes.Length)
                Array.Resize(ref content, (int)offset + bytes.Length);
            bytes.CopyTo(content.AsSpan((int)offset));
            return content;
        }
    }
}
