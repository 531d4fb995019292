using System.Text;
using AkkaKv.Core.Backups;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Backups;

public sealed class LoggedCopyTests
{
    private static readonly RingTopology Topology = new(1, 8, 3, [.. "abcde".Select(name => new RingMember(new NodeId($"{name}")))]);
    private static readonly RingSnapshot Ring = RingSnapshot.Of(Topology);
    private static readonly Group[] Groups = [.. new GroupMap(Ring).All];
    private static readonly StoreKey Left = KeyIn(Groups[0]);
    private static readonly StoreKey Right = KeyIn(Groups[1]);

    private readonly CopiedLogs _logs = new();
    private Predicate<KeyWrite> _isPart = static _ => false;

    [Fact]
    public void Only_the_most_up_to_date_tail_counts()
    {
        AddMember(Groups[0].Name, (Term: 2, Write(Left, 1, "dropped")), (2, Write(Left, 2, "dropped too")));
        AddMember(Groups[0].Name, (Term: 3, Write(Right, 3, "committed")));
        AddMember(Groups[0].Name);

        LoggedCopy copy = Read(Ring);

        copy.Keys.ShouldBe([Right]);
        TextOf(copy, Right).ShouldBe("committed");
        _logs.Floors.Term.ShouldBe(3UL);
    }

    [Theory]
    [InlineData(PrepareState.Prepared, true, "new")]
    [InlineData(PrepareState.Committed, true, "new")]
    [InlineData(PrepareState.None, true, "")]
    [InlineData(PrepareState.None, false, "new")]
    public void A_prepare_counts_only_if_its_transaction_may_have_committed(PrepareState other, bool isInstant, string expected)
    {
        AddMember(Groups[0].Name, (2, Slot(Groups[0], PrepareState.Prepared, Write(Left, 1, "new"))));
        AddMember(Groups[1].Name, other == PrepareState.None ? [] : [(2, Slot(Groups[1], other, Write(Right, 1, "new")))]);

        TextOf(Read(Ring, isInstant), Left).ShouldBe(expected);
    }

    [Theory]
    [InlineData(false, "old")]
    [InlineData(true, "")]
    public void The_tail_of_a_log_counts_only_until_its_successor_has_begun(bool hasBegun, string expected)
    {
        RingSnapshot later = RingSnapshot.Of(Topology with { Generation = 2 });
        AddMember(Groups[0].Name, (2, Write(Left, 1, "old")));
        if (hasBegun)
            AddMember(new GroupMap(later).Of(Left).Name);

        TextOf(Read(later), Left).ShouldBe(expected);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "part")]
    public void A_part_counts_only_with_the_entry_that_ends_it(bool hasEnd, string expected)
    {
        _isPart = write => write.Key.Equals(Left);
        AddMember(Groups[0].Name, hasEnd ? [(2, Write(Left, 1, "part")), (2, Write(Right, 2, "end"))] : [(2, Write(Left, 1, "part"))]);

        TextOf(Read(Ring), Left).ShouldBe(expected);
    }

    [Fact]
    public void Two_slots_of_one_group_do_not_replace_the_prepare_of_another()
    {
        KeyWrite first = Slot(Groups[0], PrepareState.Prepared, Write(Left, 1, "new"));
        AddMember(Groups[0].Name, (2, first), (2, first with { Key = PrepareRecord.KeyOf(1, Groups[0].Partitions[0], Ring.Partitions) }));
        AddMember(Groups[1].Name);

        TextOf(Read(Ring), Left).ShouldBe("");
    }

    private static StoreKey KeyIn(Group group) => Enumerable.Range(0, 1000).Select(at => StoreKey.Of("db0", Encoding.ASCII.GetBytes($"k{at}")))
        .First(key => group.Partitions.Contains(Ring.PartitionOf(key)));

    private static KeyWrite Write(StoreKey key, ulong ballot, string value) => Write(key, ballot, Encoding.ASCII.GetBytes(value));

    private static KeyWrite Write(StoreKey key, ulong ballot, ReadOnlyMemory<byte> value) => new(
        key, SiblingSetCodec.Encode(SiblingSet.Empty.Put(VersionVector.Empty, new Dot(OrderBallot.Writer, ballot), new(value, null, 1))), 0);

    private static KeyWrite Slot(Group group, PrepareState state, KeyWrite write) => Write(
        PrepareRecord.KeyOf(0, group.Partitions[0], Ring.Partitions),
        ballot: 2,
        new PrepareRecord(state, 7, [Groups[0].Address, Groups[1].Address], EntryBody.Encode(0, [write]), Programs: []).Encode());

    private static string TextOf(LoggedCopy copy, StoreKey key) =>
        string.Concat(copy.ObjectOf(key)!.Plain.ToArray().Select(value => Encoding.ASCII.GetString(value.Content.Payload.Span)));

    private LoggedCopy Read(RingSnapshot ring, bool isInstant = true) => new(_logs, ring, _ => SiblingSet.Empty, _ => [], isInstant);

    /// <summary>Adds a node whose member has applied only the start.</summary>
    private void AddMember(LogName log, params (ulong Term, KeyWrite Write)[] tail)
    {
        var last = new EntryId(1, EntryId.StartIndex);
        var head = new HeadRecord(new HardState(tail.Select(one => one.Term).DefaultIfEmpty(1UL).Max(), false), new LogPrefix(last), last.Index, 0);
        Dictionary<StoreKey, ReadOnlyMemory<byte>> records = new() { [log.KeyOf(LogName.HeadIndex)] = LogCodec.Encode(head) };
        foreach ((ulong term, KeyWrite write) in tail)
        {
            EntryKind kind = _isPart(write) ? EntryKind.Part : EntryKind.Data;
            var entry = new LogEntry(new EntryId(term, last.Index + 1), kind, EntryBody.Encode(0, [write]), []);
            records[log.KeyOf(entry.Id.Index)] = LogCodec.Encode(entry, last.Term);
            last = entry.Id;
        }

        _logs.Add(records.Keys, records.GetValueOrDefault);
    }
}
