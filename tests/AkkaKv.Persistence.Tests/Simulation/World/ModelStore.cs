using System.Text;
using AkkaKv.Api;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests.Simulation.World;

/// <param name="Writer">Null if the write took effect after its sender had an error.</param>
internal sealed record ModelKey(StepResult Stored, VirtualProcess? Writer);

/// <summary>One strong bucket as its clients see it: linearizable keys in partitions, and the events of their writes.</summary>
internal sealed class ModelStore(VirtualTime time)
{
    public const int Partitions = 8;

    private readonly TimeSpan[] _downUntil = new TimeSpan[Partitions];
    private List<Action> _watchers = [];
    private long _version;

    public Dictionary<string, ModelKey> Keys { get; } = [];

    public List<KeyEvent> Events { get; } = [];

    /// <summary>Of all clients, with their polls of the watch.</summary>
    public long Requests { get; set; }

    public FaultRates Faults { get; set; } = new();

    public Mutant? Mutant { get; init; }

    /// <summary>A key that fails as if it were alone in a partition without a majority.</summary>
    public string? DownKey { get; set; }

    public TimeSpan FullUntil { get; set; }

    /// <summary>The prefix of the keys whose nodes are full until then.</summary>
    public string FullKeys { get; set; } = "";

    public bool HasOutage => Array.Exists(_downUntil, until => until > time.Now);

    public static int PartitionOf(string key) => Placement.RangeOf(JournalRig.Bucket, key) % Partitions;

    public bool IsDown(string key) => key == DownKey || (HasOutage && _downUntil[PartitionOf(key)] > time.Now);

    public bool HasSpaceFor(StrongStep step) => time.Now >= FullUntil || step.Kind != StepKind.Put
        || !FakeStore.KeyOf(step).StartsWith(FullKeys, StringComparison.Ordinal)
        || step.Value.Length < Keys.GetValueOrDefault(FakeStore.KeyOf(step))?.Stored.Value.Length;

    public void TakeDown(int partition, TimeSpan duration)
    {
        time.Trace("", $"partition {partition} is down for {duration}");
        _downUntil[partition] = time.Now + duration;
    }

    public StrongResult Apply(StrongStep step, VirtualProcess? writer)
    {
        string key = FakeStore.KeyOf(step);
        StepResult found = Keys.GetValueOrDefault(key)?.Stored ?? new StepResult(0);
        bool succeeds = (step.IfVersion ?? found.Version) == found.Version;
        time.Trace(writer?.Name ?? "late", $"{step.Kind} {key} if {step.IfVersion}, found {found.Version}, {step.Value.Length} bytes");
        if (step.Kind == StepKind.Get || !succeeds)
            return new StrongResult(succeeds, [found]);
        if (step.Kind == StepKind.Put)
            Keys[key] = new(new StepResult(++_version) { Value = step.Value, WrittenAt = VirtualProcess.Origin + time.Now }, writer);
        else
            Keys.Remove(key);
        if (writer is not null)
            Publish(step, isIndeterminate: false);
        return new StrongResult(Succeeded: true, [new StepResult(step.Kind == StepKind.Put ? _version : 0)]);
    }

    public void Publish(StrongStep step, bool isIndeterminate)
    {
        string key = FakeStore.KeyOf(step);
        if (Mutant?.HidesEventsOf(key) == true)
            return;
        KeyEventKind kind = step.Kind == StepKind.Put ? KeyEventKind.Put : KeyEventKind.Delete;
        Events.Add(new KeyEvent(kind, EntryKey.FromText(JournalRig.Bucket, key)) { IsIndeterminate = isIndeterminate });
        (List<Action> woken, _watchers) = (_watchers, []);
        woken.ForEach(static wake => wake());
    }

    public void OnNextEvent(Action wake) => _watchers.Add(wake);

    public Dictionary<string, ReadOnlyMemory<byte>> Backup() =>
        Keys.Where(static key => key.Key[0] != '.').ToDictionary(static key => key.Key, static key => key.Value.Stored.Value);

    /// <summary>The steps of <c>akkakv restore --delete-others</c>. The action runs before the first key changes.</summary>
    public async Task RestoreAsync(Dictionary<string, ReadOnlyMemory<byte>> backup, string id, VirtualProcess tool, Action closed)
    {
        await MarkAsync("replacing");
        await time.SleepAsync(TimeSpan.FromSeconds(3));
        closed();
        foreach ((string key, ReadOnlyMemory<byte> value) in backup)
            await WriteAsync(JournalBucket.StepOf(StepKind.Put, key) with { Value = value });
        foreach (string other in Keys.Keys.Where(key => key[0] != '.' && !backup.ContainsKey(key)).ToArray())
            await WriteAsync(JournalBucket.StepOf(StepKind.Delete, other));
        await MarkAsync("ready");

        async Task MarkAsync(string state)
        {
            byte[] marker = Encoding.ASCII.GetBytes($"{state} {id}");
            for (int copy = 0; copy < 5; copy++)
                await WriteAsync(JournalBucket.StepOf(StepKind.Put, $".akkakv-journal/{copy}") with { Value = marker });
        }

        Task WriteAsync(StrongStep step)
        {
            Apply(step, tool);
            return time.SleepAsync(time.Millis(0, 10));
        }
    }
}
