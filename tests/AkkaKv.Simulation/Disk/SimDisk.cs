using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Simulation.Disk;

/// <summary>
/// A disk in memory that tracks which data is durable. It fails, fills up, corrupts bits, and loses unsynced data when
/// its node loses power.
/// </summary>
internal sealed class SimDisk(string directory, RandomSource random) : IStoreDisk
{
    private SortedDictionary<string, SimFile> _names = new(StringComparer.Ordinal);
    private SortedDictionary<string, SimFile> _durableNames = new(StringComparer.Ordinal);
    private object? _holder;

    public string Directory => directory;

    public RandomSource Random => random;

    /// <summary>The power fails in the n-th call from now on; 0 for never.</summary>
    public int CallsUntilPowerCut { get; set; }

    /// <summary>Replaces <see cref="CallsUntilPowerCut"/> for disks that fail together. It may throw the error of a call.</summary>
    public Func<bool>? SharedFaults { get; init; }

    /// <summary>The number of next syncs that fail.</summary>
    public int FailingSyncs { get; set; }

    /// <summary>The number of next writes that fail.</summary>
    public int FailingWrites { get; set; }

    /// <summary>Decides whether a read would wait for the disk; null for never.</summary>
    public Func<bool>? MissesPageCache { get; set; }

    /// <summary>A write or a sync has failed since the process started.</summary>
    public bool HasFailed { get; set; }

    /// <summary>The size of the disk.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    public long FreeBytes => Math.Max(0, CapacityBytes - UsedBytes);

    public long UsedBytes => _names.Values.Sum(static file => file.Length);

    public IEnumerable<KeyValuePair<string, SimFile>> Files => _names;

    public IDisposable Lock()
    {
        if (_holder is not null)
            throw new StoreOpenException($"{directory} is in use");
        var held = new Hold(this);
        _holder = held;
        return held;
    }

    public IReadOnlyList<string> List() => [.. _names.Keys];

    public IStoreFile Create(string name)
    {
        Step();
        var file = new SimFile(this);
        _names.Add(name, file);
        return file;
    }

    public IStoreFile Open(string name) => Find(name) ?? throw new FileNotFoundException(name);

    public SimFile? Find(string name) => _names.GetValueOrDefault(name);

    /// <summary>Adds a hard link to a file of another folder.</summary>
    public void Link(string name, SimFile file)
    {
        Step();
        _names.Add(name, file);
    }

    public void Delete(string name)
    {
        Step();
        _names.Remove(name);
    }

    public bool TryShrink(string name, long length)
    {
        Step();
        _names[name].Shrink(length);
        return true;
    }

    public void Rename(string from, string to)
    {
        Step();
        _names[to] = Find(from) ?? throw new FileNotFoundException(from);
        _names.Remove(from);
    }

    public void SyncDirectory()
    {
        Step();
        _durableNames = new(_names, StringComparer.Ordinal);
    }

    /// <summary>A copy of the durable data, as a backup of the files has it.</summary>
    public SimDisk Copy()
    {
        var copy = new SimDisk(directory, random);
        foreach ((string name, SimFile file) in _durableNames)
            copy._names.Add(name, file.Copy(copy));
        copy._durableNames = new(copy._names, StringComparer.Ordinal);
        return copy;
    }

    /// <summary>Adds the files of another disk with this extension, as far as this one has none of the same name.</summary>
    public void AddMissing(SimDisk other, string extension)
    {
        foreach ((string name, SimFile file) in other._names)
        {
            if (name.EndsWith(extension, StringComparison.Ordinal) && !_names.ContainsKey(name))
                _names.Add(name, file.Copy(this));
        }

        _durableNames = new(_names, StringComparer.Ordinal);
    }

    /// <summary>The process died; the system still runs and keeps what was written.</summary>
    public void LoseProcess()
    {
        _holder = null;
        CallsUntilPowerCut = 0;
        HasFailed = false;
    }

    /// <summary>The power failed: any part of the unsynced data survives, in any order.</summary>
    public void LosePower()
    {
        LoseProcess();
        if (random.Next(2) == 0)
            _names = new(_durableNames, StringComparer.Ordinal);
        else
            _durableNames = new(_names, StringComparer.Ordinal);

        // The share of unsynced data that survives: none, some, or nearly all; each happens to real disks.
        double survives = random.Of(0.0, 0.5, 0.95);
        foreach (SimFile file in _names.Values)
            file.LosePower(survives);
    }

    /// <summary>Counts a call that changes the disk; true when the power fails in this one.</summary>
    public bool PowerGoesNow() => SharedFaults?.Invoke() ?? (CallsUntilPowerCut > 0 && --CallsUntilPowerCut == 0);

    private void Step()
    {
        if (PowerGoesNow())
            throw new PowerCutException();
    }

    private sealed class Hold(SimDisk disk) : IDisposable
    {
        public void Dispose()
        {
            if (disk._holder == this)
                disk._holder = null;
        }
    }
}
