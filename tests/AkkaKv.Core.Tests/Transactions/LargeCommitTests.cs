using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Transactions;

/// <summary>Transactions of many keys. A part of a decision record has two.</summary>
public sealed class LargeCommitTests
{
    private static readonly string[] Keys = ["a", "b", "c", "d", "e"];

    private TestWorld _world = WorldOf();
    private string _bucket = "db0";
    private ulong _attempts;

    private NodeId Primary => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Other => _world.CandidatesOf(OrderWorld.Key)[2];

    // As the primary has stored them last.
    private Dictionary<StoreKey, DecisionRecord?> Records => _world.Trace
        .Where(sent => sent.From.Node == Primary).Select(static sent => sent.Message).OfType<StoreWriteRequest>()
        .Where(static write => write is { Key.IsDecision: true, Space: StoreSpace.Objects }).GroupBy(static write => write.Key).ToDictionary(
            static writes => writes.Key,
            static writes => SiblingSetCodec.TryDecode(writes.Last().Object, out SiblingSet set) ? DecisionRecord.Decode(set.Intent) : null);

    [Fact]
    public void A_commit_lists_its_keys_in_parts_and_leaves_only_their_root()
    {
        Begin().Commit(Each("incr"));
        _world.Advance(TimeSpan.FromMilliseconds(100));

        Records.Count.ShouldBe(4);
        Records.Values.OfType<DecisionRecord>().Select(static left => (left.IsCommitted, left.Parts, left.Keys.Count)).ShouldBe([(true, 3, 0)]);
        Begin().Commit(Each("get")).ShouldBe("1,1,1,1,1");
    }

    [Theory]
    [InlineData("db0", TransactionVerb.DecideCommit, "1")]
    [InlineData("db0", TransactionVerb.Apply, "2")]
    [InlineData("strong:db16", TransactionVerb.DecideCommit, "1")]
    [InlineData("strong:db16", TransactionVerb.Apply, "2")]
    public void A_request_for_one_key_of_a_dead_coordinator_settles_all_parts(string bucket, TransactionVerb lost, string value)
    {
        _bucket = bucket;
        CommitUntil(lost);
        _world.Advance(TimeSpan.FromSeconds(3));

        Begin(Primary).Commit("get c").ShouldBe(value);
        _world.Advance(TimeSpan.FromSeconds(1));

        Records.Values.Count(static record => record is { Root: not null }).ShouldBe(0);
        Begin(Primary).Commit(Each("get")).Split(',').Distinct().ShouldBe([value]);
    }

    [Theory]
    [InlineData(TransactionVerb.DecideCommit, "1")]
    [InlineData(TransactionVerb.Apply, "2")]
    public void The_sweep_removes_a_root_only_after_its_keys_have_their_outcome(TransactionVerb lost, string value)
    {
        CommitUntil(lost);
        StoreKey root = Records.Single(static one => one.Value is { Parts: > 0 }).Key;
        Func<Address, Address, Message, bool> isCut = _world.Loses;
        _world.Loses = (from, to, message) => isCut(from, to, message) || message is IntentAbandoned
            || TestTransaction.VerbSentBy(message) is TransactionVerb.Apply or TransactionVerb.Discard;
        Sweep(root);
        Records[root].ShouldNotBeNull();

        _world.Loses = (from, to, message) => isCut(from, to, message) || message is IntentAbandoned;
        Sweep(root);

        Records.Values.ShouldAllBe(static record => record == null);
        Begin(Primary).Commit(Each("get")).Split(',').Distinct().ShouldBe([value]);
    }

    [Fact]
    public void One_renewal_keeps_all_holds_of_a_transaction()
    {
        TestTransaction holder = Begin();
        holder.Run(Many(1000));
        _world.Trace.Clear();

        _world.Advance(TimeSpan.FromSeconds(10));

        _world.Trace.Count(static sent => sent.Message is HoldNotice).ShouldBeInRange(2, 6);
        holder.Commit();
    }

    [Fact]
    public void All_holds_lapse_when_their_coordinator_has_forgotten_them()
    {
        TestTransaction holder = Begin();
        holder.Run(Many(1000));
        _world.Loses = static (_, _, message) => TestTransaction.VerbSentBy(message) == TransactionVerb.Release;
        holder.Abort();
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Loses = static (_, _, _) => false;

        _world.Advance(TimeSpan.FromSeconds(10));

        _world.Trace.Clear();
        Begin().Commit(Many(1000));
        _world.Trace.ShouldNotContain(static sent => sent.Message is HoldNotice);
    }

    [Fact]
    public void A_primary_bounds_the_holds_of_large_transactions_and_still_serves_small_ones()
    {
        _world = WorldOf(keysMax: 400);
        Begin().Run(Many(400, "x"));
        Begin().Run(Many(400, "y"));

        Begin().Run(Many(400, "z")).ShouldBe(nameof(KvErrorCode.Busy));

        Begin().Commit(Each("incr")).ShouldBe("1,1,1,1,1");
    }

    [Fact]
    public void Commands_that_would_keep_a_primary_too_long_run_in_several_steps()
    {
        Begin().Execute($"set a {new string('@', 900_000)}");

        string[] replies = Begin().Run([.. Enumerable.Repeat("bitcount a", 400)]).Split(',');

        replies.ShouldBe(Enumerable.Repeat("900000", 400));
    }

    [Theory]
    [InlineData("0403E807010300", true, 3, null)]
    [InlineData("0400E807000009000000000000000105036462306B", false, 0, 9UL)]
    public void Stored_roots_and_parts_keep_their_bytes(string hex, bool isCommitted, int parts, ulong? root)
    {
        DecisionRecord record = DecisionRecord.Decode(Convert.FromHexString(hex))!;

        (record.IsCommitted, record.IsWide, record.Parts, record.Root).ShouldBe((isCommitted, isCommitted, parts, root));
        Intent.DueMillisOf(record.Encode()).ShouldBe(31_000);
        Convert.ToHexString(record.Encode().Span).ShouldBe(hex);
    }

    private static TestWorld WorldOf(int? keysMax = null) => OrderWorld.Of(3, gateway: new GatewayOptions
    {
        ContextSecret = "test"u8.ToArray(),
        Places = [],
        PartKeysMax = 2,
        Transactions = TransactionLimits.Largest with { Keys = keysMax ?? TransactionLimits.Largest.Keys },
    });

    private static string[] Each(string command) => [.. Keys.Select(key => $"{command} {key}")];

    private static string[] Many(int count, string prefix = "k") => [.. Enumerable.Range(0, count).Select(at => $"incr {prefix}{at}")];

    private TestTransaction Begin(NodeId? node = null) => new(_world, node ?? Other, _bucket, ++_attempts);

    private void Sweep(StoreKey record)
    {
        _world.Post(new Address(Primary, ActorRole.Transactions, 0), new IntentDue(record));
        _world.Advance(TimeSpan.FromSeconds(6));
    }

    // The keys have 1, and the intents of a dead coordinator.
    private void CommitUntil(TransactionVerb lost)
    {
        Begin().Commit(Each("incr"));
        _world.Advance(TimeSpan.FromMilliseconds(100));
        _world.Trace.Clear();
        _world.Loses = (_, _, message) => TestTransaction.VerbSentBy(message) == lost;
        TestTransaction dying = Begin();
        dying.Run(Each("incr"));
        dying.Start(TransactionAction.Commit);
        _world.Advance(TimeSpan.FromMilliseconds(100));
        dying.HasResponse.ShouldBeFalse();
        _world.Split(Other);
    }
}
