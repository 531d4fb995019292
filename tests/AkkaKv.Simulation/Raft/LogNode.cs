using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>A node with its disk, and with a process that hosts its members of all logs.</summary>
internal sealed class LogNode(LogWorld world, int number)
{
    private readonly RandomSource _random = new SeedStreams(world.Scenario.Seed).Of("node", number);

    // Rises at each end of a process, so that its timers and its disk's completions do nothing.
    private int _process;
    private bool _isWriting;
    private bool _isSyncing;
    private bool _hasLazySync;
    private int _syncWanted;

    public int Number => number;

    public LogDisk Disk { get; } = new();

    /// <summary>Empty while the node is down.</summary>
    public List<LogHost> Hosts { get; } = [];

    public bool IsUp { get; private set; }

    /// <summary>The newest ring that the node knows.</summary>
    public int Ring { get; private set; }

    public long PausedUntil { get; set; }

    public long DiskStalledUntil { get; set; }

    /// <summary>The time that each sync takes beside the usual few milliseconds.</summary>
    public long SlowSyncTicks { get; set; }

    /// <summary>When the node has the start of its first logs, and with which term.</summary>
    public (long At, ulong Term) FirstStart { get; set; } = (0, 1);

    /// <summary>The nodes that its failure detector trusts.</summary>
    public uint View { get; private set; }

    public LogHost? HostOf(LogPlan log) => Hosts.Find(host => ReferenceEquals(host.Plan, log));

    public void Start()
    {
        if (IsUp)
            return;
        (IsUp, View) = (true, 1u << number);
        Learn(Ring);
        world.Network.RefreshViews();
    }

    /// <param name="keptRecords">What the next opening finds on the disk.</param>
    public void Stop(int keptRecords)
    {
        Disk.Keep(keptRecords);
        Hosts.Clear();
        (IsUp, _isWriting, _isSyncing, _hasLazySync, _syncWanted, PausedUntil) = (false, false, false, false, 0, 0);
        _process++;
        world.Network.RefreshViews();
    }

    public void Learn(int ring)
    {
        Ring = Math.Max(Ring, ring);
        foreach (LogPlan log in world.Scenario.Logs)
        {
            if (IsUp && log.Ring <= Ring && log.Members.Contains(number) && HostOf(log) is null)
                Hosts.Add(new LogHost(world, this, log, _random));
        }

        See(View);
    }

    public void See(uint view)
    {
        View = view;
        Hosts.ForEach(host => host.Post(() => host.Member.OnReachable(host.RanksOf(View))));
    }

    /// <summary>Lets each host look for the start of its log.</summary>
    public void Wake() => Hosts.ForEach(static host => host.Post(static () => { }));

    /// <summary>Runs an action in the present process, and not while that is paused.</summary>
    public void After(long ticks, Action action)
    {
        int process = _process;
        world.After(ticks, () =>
        {
            if (process == _process && world.Now < PausedUntil)
                After(PausedUntil - world.Now, action);
            else if (process == _process)
                action();
        });
    }

    public void Store(LogPlan log, RaftEffect change)
    {
        // A crash may keep a part of one write.
        if (change is SaveEntries { Entries.Length: > 1 } several)
            Array.ForEach(several.Entries, entry => Disk.Add(log, several with { Entries = [entry] }));
        else
            Disk.Add(log, change);
        if (change is StoreWrite { NeedsSync: true })
            _syncWanted = Disk.Count;
        ContinueStoring();
    }

    private void ContinueStoring()
    {
        long stall = Math.Max(0, DiskStalledUntil - world.Now);
        (int count, int written) = (Disk.Count, Disk.Written);
        if (!_isWriting && written < count)
        {
            _isWriting = true;
            After(stall + _random.Micros(20, 500), () => OnStored(() => (Disk.Written, _isWriting) = (count, false)));
        }

        if (!_isSyncing && Disk.Synced < Math.Min(written, _syncWanted))
        {
            _isSyncing = true;
            long ticks = stall + SlowSyncTicks + _random.Micros(200, 8000);
            After(ticks, () => OnStored(() => (Disk.Synced, _isSyncing) = (written, false)));
        }

        if (!_hasLazySync && _syncWanted < count && Disk.Synced < count)
        {
            _hasLazySync = true;
            After(_random.Micros(20_000, 200_000), () => OnStored(() => (_syncWanted, _hasLazySync) = (Disk.Count, false)));
        }
    }

    private void OnStored(Action change)
    {
        change();
        Hosts.ForEach(static host => host.OnStored());
        ContinueStoring();
    }
}
