using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Upgrades;

/// <summary>A transaction of the release before the logs has appended "x" to the keys a and b, and was stopped in its commit.</summary>
public sealed class LeftIntentTests
{
    private static readonly DecisionId Decision = new(Record: 9, Sequence: 2);
    private static readonly StoreKey[] Keys = [StoreKey.Of("db0", "a"u8), StoreKey.Of("db0", "b"u8)];
    private static readonly StoreKey RecordKey = DecisionRecord.KeyOf(Decision.Record);

    private static readonly SiblingSet Ordered =
        SiblingSet.Empty.Put(VersionVector.Empty, new Dot(OrderBallot.Writer, 5), new ValueContent("10"u8.ToArray(), null, 1));

    private readonly TestWorld _world = OrderWorld.Of(nodes: 5);

    public static TheoryData<string, int, string> Outcomes => new()
    {
        { "committed", 2, "10x" },
        { "staged", 2, "10x" },
        { "staged", 1, "10" },
        { "aborted", 2, "10" },
        { "absent", 2, "10" },
    };

    [Theory]
    [MemberData(nameof(Outcomes))]
    public void A_command_gets_the_outcome_of_the_record(string record, int intents, string value)
    {
        Leave(record, intents);

        _world.RunAll(_world.Nodes[0], "append a !").ShouldBe([$"{value.Length + 1}"]);

        _world.RunToEnd(_world.Nodes[1], "get a", "get b").ShouldBe([$"{value}!", value]);
    }

    [Theory]
    [MemberData(nameof(Outcomes))]
    public void A_plain_read_gets_the_outcome_of_the_record(string record, int intents, string value)
    {
        Leave(record, intents);

        ulong read = _world.Ask(_world.Nodes[0], to => new GatewayGetRequest(EntryKey.FromText("db0", "a"), RequestOptions.Default, to));

        Sibling found = _world.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem();
        System.Text.Encoding.ASCII.GetString(found.Value.Span).ShouldBe(value);
    }

    [Fact]
    public void The_sweep_applies_the_intents_before_it_removes_their_record()
    {
        Leave("committed", intents: 2);

        _world.Post(new Address(_world.Nodes[0], ActorRole.Origin, 0), new IntentDue(RecordKey));
        _world.Advance(TimeSpan.FromSeconds(1));

        foreach (StoreKey key in Keys.Append(RecordKey))
        {
            SiblingSetCodec.TryDecode(_world.Stores[OwnersOf(key)[0]].Object(key), out SiblingSet stored).ShouldBeTrue();
            stored.Intent.IsEmpty.ShouldBeTrue($"{key}");
        }

        _world.RunToEnd(_world.Nodes[1], "get a", "get b").ShouldBe(["10x", "10x"]);
    }

    private void Leave(string record, int intents)
    {
        for (int at = 0; at < Keys.Length; at++)
        {
            var intent = new Intent(Decision, NowMillis: 2, new byte[1], [OrderWorld.CommandOf($"append {"ab"[at]} x")], Grows: true);
            Store(Keys[at], at < intents ? Ordered.WithIntent(ReleasedIntents.Encode(intent)) : Ordered);
        }

        var decided = new DecisionRecord(Decision.Sequence, record == "committed", WrittenAtMillis: 1, Keys)
        {
            Staged = record == "staged" ? new StagedCommit(Holder: 1, Generation: 0) : null,
        };
        if (record != "absent")
            Store(RecordKey, Ordered.WithIntent(decided.Encode()));
    }

    private void Store(StoreKey key, SiblingSet set)
    {
        foreach (NodeId owner in OwnersOf(key))
        {
            var replica = new Address(owner, ActorRole.Replica, (ulong)_world.Ring.PartitionOf(key));
            ulong merge = _world.Ask(replica, to => new ReplicaMergeRequest(key, SiblingSetCodec.Encode(set), Ticket: 0, to));
            _world.Wait<ReplicaMergeResponse>(merge).Outcome.ShouldBe(ReplicaOutcome.Done);
        }
    }

    private NodeId[] OwnersOf(StoreKey key) => [.. _world.Ring.OwnersOf(_world.Ring.PartitionOf(key))];
}
