using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>Transactions that take several entries, and edits of long strings.</summary>
public sealed class LargeWriteTests
{
    private const int Length = 1_000_000;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private OriginWorld _cluster = null!;

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId Follower => _cluster.OtherThanLeadersOf("k");

    private LogEntry[] SentEntries => [.. World.Trace.SelectMany(sent => EntriesOf(sent.Message))];

    [Fact]
    public void A_transaction_above_the_bound_of_the_tail_commits_in_small_entries()
    {
        _cluster = new OriginWorld(nodes: 3);
        string[] keys = KeysOf(40);

        _cluster.Begin(Follower).Commit(FillsOf(keys));

        SentEntries.Max(static entry => entry.Bytes).ShouldBeLessThan(3 * Length);
        CountOn(keys).ShouldBe([40, 40, 40]);
    }

    [Fact]
    public void A_member_that_has_missed_such_a_transaction_catches_up()
    {
        _cluster = new OriginWorld(nodes: 3);
        string[] keys = KeysOf(40);
        World.Loses = (_, to, message) => to.Node == Follower && EntriesOf(message).Any();
        _cluster.Begin(Leader).Commit(FillsOf(keys));

        World.Loses = (_, _, _) => false;

        CountOn(keys).ShouldBe([40, 40, 40]);
    }

    [Fact]
    public void The_parts_of_a_transaction_are_void_if_its_leader_dies_before_their_last_entry_is_sent()
    {
        _cluster = new OriginWorld(nodes: 3);
        string[] keys = KeysOf(6);
        TestTransaction transaction = _cluster.Begin(Follower);
        transaction.Run(FillsOf(keys));
        World.Loses = (_, _, message) => EntriesOf(message).Any(static entry => entry.Kind == EntryKind.Data);
        transaction.Start(TransactionAction.Commit);
        World.Advance(Moment);
        SentEntries.ShouldContain(static entry => entry.Kind == EntryKind.Part);

        _cluster.Kill(Leader);

        transaction.Finish().ShouldBe("PreconditionFailed");
        World.RunAll(Follower, "incr other").ShouldBe(["1"]);
        World.Heal();
        CountOn(keys).ShouldBe([0, 0, 0]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_large_transaction_in_several_groups_commits(bool isLeaderKilled)
    {
        _cluster = new OriginWorld(nodes: 5);
        string[] keys = [.. KeysOf(200).Where(key => _cluster.LeaderOf(key) == Leader).Take(24), _cluster.KeysOfGroups(8).First(IsElsewhere)];
        World.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(static task => task is DecideTask);

        _cluster.Begin(Follower).Commit(FillsOf(keys));
        World.Loses = (_, _, _) => false;
        if (isLeaderKilled)
            _cluster.Kill(Leader);

        keys.Select(key => World.RunAll(Follower, $"strlen {key}")[0]).ShouldAllBe(length => length == $"{Length + 1}");
        SentEntries.ShouldContain(static entry => entry.Kind == EntryKind.Part);

        bool IsElsewhere(string key) => _cluster.LeaderOf(key) != Leader;
    }

    [Fact]
    public void An_edit_of_a_long_string_sends_only_its_change()
    {
        _cluster = new OriginWorld(nodes: 3);
        World.RunAll(Follower, FillsOf(["k"]));
        World.Advance(Moment);
        World.Trace.Clear();

        World.RunAll(Follower, "append k y").ShouldBe([$"{Length + 2}"]);
        World.RunAll(Follower, "expire k 3600").ShouldBe(["1"]);
        _cluster.Begin(Follower).Commit("setrange k 0 z", "incr other");

        SentEntries.Max(static entry => entry.Bytes).ShouldBeLessThan(1000);
        _cluster.Kill(Leader);
        World.RunAll(Follower, "getrange k 0 0", "getrange k -2 -1").ShouldBe(["z", "xy"]);
    }

    [Fact]
    public void An_edit_becomes_a_sibling_of_a_plain_write_that_has_replaced_its_string_on_all_replicas()
    {
        _cluster = new OriginWorld(nodes: 3);
        World.RunAll(Follower, FillsOf(["k"]));
        CausalContext? read = World.Get(Follower, OrderWorld.Key).Value.Context;
        World.Loses = (_, _, message) => EntriesOf(message).Any();
        ulong append = World.StartAll(Leader, "append k y");
        World.Run();
        ulong put = World.StartPut(Follower, OrderWorld.Key, "plain", read, OrderWorld.Unordered with { W = 3 });
        World.Advance(Moment);

        World.Loses = (_, _, _) => false;

        World.FinishAll(append).ShouldBe([$"{Length + 2}"]);
        World.Wait<PutResponse>(put).Result.Error.ShouldBeNull();
        World.Get(Follower, OrderWorld.Key).Value.Siblings.Select(static one => one.Value.Length).Order().ShouldBe([5, Length + 2]);
    }

    private static string[] KeysOf(int count) => [.. Enumerable.Range(0, count).Select(static at => $"large{at}")];

    private static string[] FillsOf(string[] keys) => Array.ConvertAll(keys, static key => $"setrange {key} {Length} x");

    private static IEnumerable<LogEntry> EntriesOf(Message message) =>
        (message as RaftEnvelopes)?.Envelopes.SelectMany(static one => (one.Message as AppendRequest)?.Entries ?? []) ?? [];

    // By node, once the members have had time to apply their entries.
    private int[] CountOn(string[] keys)
    {
        World.Advance(TimeSpan.FromSeconds(2));
        return Array.ConvertAll(World.Nodes, node =>
            keys.Count(key => !World.Stores[node].Object(StoreKey.Of("db0", Encoding.ASCII.GetBytes(key))).IsEmpty));
    }
}
