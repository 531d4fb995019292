using System.Collections.Immutable;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>Makes random effects of one member, and knows each state that a crash may leave of them.</summary>
/// <remarks>The entry with index N sets the key N modulo <see cref="Keys"/> to N, unless that key is ahead.</remarks>
internal sealed class ModelLog(LogName name, RandomSource random)
{
    private const int Keys = 5;

    // All states since the opening, also those within one effect, with the ticket of the last effect that has ended in each.
    private readonly List<(ulong Ticket, State State)> _states = [(0, new State(0, default, []))];
    private readonly long[] _values = new long[Keys];
    private LogRig _rig = null!;
    private DurableLog _log = null!;
    private long _applied;

    // As the member has last heard them.
    private (ulong Written, ulong Synced) _stored;

    public int EntriesRead { get; private set; }

    private State Now => _states[^1].State;

    private ulong Ticket => _states[^1].Ticket;

    public void Open(LogRig rig, bool wasKilled, string when)
    {
        (_rig, (_log, StoredLog stored)) = (rig, rig.Groups.Open(name));
        int floor = _states.FindIndex(one => one.Ticket == (wasKilled ? _stored.Written : _stored.Synced));
        State? found = _states[floor..].Select(static one => one.State).FirstOrDefault(state => state.Is(stored));
        found.ShouldNotBeNull($"{when}: no state since the last report has {stored.State}, {stored.Applied}, {stored.Tail.Count} entries");
        _states.Clear();
        _states.Add((0, found));
        (_applied, _stored) = (stored.Applied.Last.Index, default);
        for (int key = 0; key < Keys; key++)
            _values[key] = rig.ValueOf(KeyOf(key)) is { Length: > 0 } value ? BitConverter.ToInt64(value) : 0;
        for (long index = _applied; index > Math.Max(0, _applied - Keys); index--)
            _values[index % Keys].ShouldBeGreaterThanOrEqualTo(index, $"{when}: the mark is ahead of the keys");
    }

    public void Listen()
    {
        _stored = _log.TakeProgress();
        while (_log.TakeRead() is var (request, read))
        {
            // A reset may have followed the request.
            if (read is null || request.After < Now.Base.Index)
                continue;
            read.Previous.ShouldBe(Now.IdAt(request.After)!.Value);
            read.Entries.Select(TextOf).ShouldBe(Now.After(request.After).Take(read.Entries.Length).Select(TextOf));
            EntriesRead += read.Entries.Length;
        }
    }

    public void Step()
    {
        switch (Now.Base.Index == 0 ? 0 : random.Next(40))
        {
            case 0: Reset(); break;
            case < 5: Append(after: _applied + random.Next((int)(Now.Last - _applied) + 1), RaiseTerm()); break;
            case < 22: Append(Now.Last, Now.Term); break;
            case < 34: Apply(); break;
            case < 37: _log.Read(new ReadEntries(1, Math.Max(1, _applied - random.Next(10)), BytesMax: 1 + random.Next(2000))); break;
            case < 39: Purge(); break;
            default: _log.Release(_applied - random.Next(5)); break;
        }
    }

    private static string TextOf(LogEntry entry) => $"{entry.Id} {entry.NeedsSync} {Convert.ToHexString(entry.Body.Span)}";

    private string KeyOf(long index) => $"{name.Epoch}-{index % Keys}";

    private ulong RaiseTerm()
    {
        End(Now with { Term = Now.Term + 1 }, new SaveState(Ticket + 1, new HardState(Now.Term + 1, IsRecovering: false)));
        return Now.Term;
    }

    private void Append(long after, ulong term)
    {
        LogEntry[] entries = [.. Enumerable.Range(1, 1 + random.Next(4)).Select(at => AnyEntry(term, after + at))];
        DropAfter(after);
        foreach (LogEntry entry in entries)
            _states.Add((Ticket, Now with { Entries = Now.Entries.Add(entry) }));
        End(Now, new SaveEntries(Ticket + 1, entries));
    }

    private LogEntry AnyEntry(ulong term, long index) =>
        LogRig.Entry(term, index, bytes: random.Next(random.Next(20) == 0 ? 6000 : 150), needsSync: random.Next(8) == 0);

    private void Reset()
    {
        var last = new EntryId(RaiseTerm(), _applied + 1 + random.Next(12));
        for (long index = last.Index; index > Math.Max(0, last.Index - Keys); index--)
            WriteKey(index);
        DropAfter(last.Index);
        End(new State(Now.Term, last, []), new ResetLog(Ticket + 1, new LogPrefix(last)));
        _applied = last.Index;
    }

    // Only written entries are applied.
    private void Apply()
    {
        foreach (LogEntry entry in _stored.Written == Ticket ? Now.After(_applied).Take(1 + random.Next(20)) : [])
        {
            WriteKey(_applied = entry.Id.Index);
            _log.OnApplied(entry);
        }
    }

    // The notice for a head only writes the mark, and enforces the budget.
    private void Purge()
    {
        if (random.Next(3) == 0)
            _log.Purge();
        else
            _log.OnDamaged(LogName.HeadIndex);
    }

    private void WriteKey(long index)
    {
        if (_values[index % Keys] < index)
            _rig.WriteKey(KeyOf(index), BitConverter.GetBytes(_values[index % Keys] = index));
    }

    private void DropAfter(long index)
    {
        while (Now.Last > index)
            _states.Add((Ticket, Now with { Entries = Now.Entries.RemoveAt(Now.Entries.Count - 1) }));
    }

    private void End(State state, StoreWrite write)
    {
        _states.Add((write.Ticket, state));
        _log.Write(write);
    }

    private sealed record State(ulong Term, EntryId Base, ImmutableList<LogEntry> Entries)
    {
        public long Last => Base.Index + Entries.Count;

        public EntryId? IdAt(long index) => index == Base.Index ? Base : index < Base.Index ? null : After(index - 1).FirstOrDefault()?.Id;

        public IEnumerable<LogEntry> After(long index) => Entries.Skip((int)(index - Base.Index));

        public bool Is(StoredLog stored) => stored.State == new HardState(Term, IsRecovering: false)
            && Last == stored.Applied.Last.Index + stored.Tail.Count && IdAt(stored.Applied.Last.Index) == stored.Applied.Last
            && After(stored.Applied.Last.Index).Select(TextOf).SequenceEqual(stored.Tail.Select(TextOf));
    }
}
