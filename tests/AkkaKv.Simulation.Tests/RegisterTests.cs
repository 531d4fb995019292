using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>Strong keys and locks on three nodes.</summary>
public sealed class RegisterTests
{
    private const string Bucket = "strong:b";

    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly DistantCluster _cluster = new(
        layout: null, nodes: 3, tune: static node => node with { Reaping = node.Reaping with { Grace = TimeSpan.FromSeconds(1) } });

    // The messages between nodes.
    private readonly List<Message> _sent = [];
    private int _leader = -1;

    public RegisterTests()
    {
        World.Observers.Add(new Listener(this));
        Put(node: 0);
        _cluster.Pass(seconds: 1);
        _leader.ShouldBeInRange(0, 2);
    }

    private SimWorld World => _cluster.World;

    private int Follower => (_leader + 1) % 3;

    [Fact]
    public void A_put_is_one_request_and_one_append_for_each_follower()
    {
        _sent.Clear();

        Put(Follower);
        _cluster.Pass(seconds: 0.1);

        _sent.OfType<LeaderRequests>().ShouldHaveSingleItem().Requests.ShouldHaveSingleItem().Task.ShouldBeOfType<RegisterTask>();
        _sent.OfType<LeaderResponses>().Count().ShouldBe(1);
        Envelopes().OfType<AppendRequest>().Select(static append => append.Entries.Length).ShouldBe([1, 1]);
    }

    [Fact]
    public void A_read_at_a_follower_needs_no_message_of_the_log()
    {
        long version = Put(Follower);
        _cluster.Pass(seconds: 1);
        _sent.Clear();

        _cluster.Strong(Follower, StepKind.Get).ShouldBe(version);

        Envelopes().ShouldBeEmpty();
    }

    [Fact]
    public void A_lock_survives_its_leader_and_ends_with_its_lease()
    {
        int node = Follower;
        long token = Acquire(node, "first").Steps[0].Version;
        _cluster.Pass(seconds: 5);

        _cluster.Kill(_leader);
        _cluster.Pass(seconds: 4);

        Acquire(node, "second").Steps[0].Holder.ShouldBe("first");
        _cluster.Pass(seconds: 1.5);
        StepResult next = Acquire(node, "second").Steps[0];
        (next.Holder, next.Version > token).ShouldBe(("second", true));
    }

    [Fact]
    public void A_wait_for_a_lock_ends_with_its_release()
    {
        Acquire(Follower, "first");
        var release = new StrongRequest(Bucket, [new StrongStep(StepKind.Release, Key) { Owner = "first" }]);
        World.After(TimeSpan.TicksPerSecond, () => World.Calls.Ask(
            World.Nodes[0], StoreKey.Of(Bucket, Key), to => new GatewayStrongRequest(release, to), TimeSpan.TicksPerSecond, static _ => { }));

        (StepResult seen, double seconds) = WaitForLock(Follower);

        seen.Holder.ShouldBeNull();
        seconds.ShouldBeInRange(1, 1.02);
    }

    [Fact]
    public void A_wait_for_a_lock_does_not_begin_again_at_a_new_leader()
    {
        Acquire(Follower, "first");
        World.After(2 * TimeSpan.TicksPerSecond, () => _cluster.Kill(_leader));

        (StepResult seen, double seconds) = WaitForLock(Follower);

        seen.Holder.ShouldBe("first");
        seconds.ShouldBeInRange(4, 4.1);
    }

    [Fact]
    public void Versions_grow_after_the_register_was_reaped_and_under_a_new_leader()
    {
        int node = Follower;
        long first = Put(node);
        _cluster.Strong(node, StepKind.Delete).ShouldBe(0);
        World.RunUntil(IsReaped, World.Now + (20 * TimeSpan.TicksPerMinute));
        IsReaped().ShouldBeTrue();

        _cluster.Kill(_leader);
        long second = Put(node);

        second.ShouldBeGreaterThan(first);
        Put(node).ShouldBeGreaterThan(second);

        bool IsReaped() => Array.TrueForAll(World.Nodes, static one => !one.Life!.Store.KeysOf(StoreSpace.Objects).Contains(StoreKey.Of(Bucket, Key)));
    }

    [Fact]
    public void A_transaction_writes_a_strong_key_beside_an_ordinary_one_and_reports_its_version()
    {
        var attempt = new TransactionAttempt(Number: 1, World.Now, RequestOptions.Default);
        var set = new CommandOperation([.. "SET k 7".Split(' ').Select(Encoding.ASCII.GetBytes)], IsResp3: false);
        TransactionStep[] steps = [new(new EntryKey(Bucket, Key), set), new(new EntryKey("b", Key), set)];

        var done = _cluster.Ask<TransactionResponse>(
            Follower, to => new TransactionRequest(attempt, TransactionAction.Commit, steps, IsFirst: true, to), ActorRole.Origin);

        done.Changes.Select(static change => change.Version).ShouldBe([_cluster.Strong(_leader, StepKind.Get)!.Value, 0]);
        _cluster.Run(_leader, "INCR k").ShouldBe(":8");
    }

    [Fact]
    public void Without_a_majority_a_write_is_refused_and_names_the_missing_owners()
    {
        _cluster.Kill(1, 2);
        _cluster.Pass(seconds: 5);

        KvError error = Ask(node: 0, new StrongStep(StepKind.Put, Key)).Error.ShouldNotBeNull();

        (error.Code, error.Outcome).ShouldBe((KvErrorCode.NotEnoughReplicas, KvOutcome.NotAttempted));
        error.Nodes.ShouldBe([World.Nodes[1].Id.Name, World.Nodes[2].Id.Name], ignoreOrder: true);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    [Trait(Tier.Name, Tier.Ci)]
    public void Strong_keys_and_their_transactions_keep_their_promises_under_faults(int nodes)
    {
        for (ulong seed = 1; seed <= 4; seed++)
        {
            SweepOptions options = CommandLine.Parse($"--replay {seed} --nodes {nodes} --exact --strong --stock --transactions".Split(' '));
            RunResult result = SimulationRun.Of(options.Draw.Of(seed));
            result.Violation.ShouldBeNull(result.Violation is null ? null : FailureReport.Of(result));
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void A_damaged_record_is_healed_while_a_logged_change_waits_for_it()
    {
        SweepOptions options = CommandLine.Parse(
            ("--replay 8247 --exact --nodes 5 --operations 20 --changes never --ids never --transactions --refuse --ordered --no-watches "
            + "--buckets --caches --listings --founded --roomy --no-restore --loops 4").Split(' '));

        RunResult result = SimulationRun.Of(options.Draw.Of(8247));

        result.Violation.ShouldBeNull(result.Violation is null ? null : FailureReport.Of(result));
    }

    private IEnumerable<RaftMessage> Envelopes() =>
        _sent.OfType<RaftEnvelopes>().SelectMany(static batch => batch.Envelopes).Select(static one => one.Message);

    private long Put(int node) => _cluster.Strong(node, StepKind.Put).ShouldNotBeNull();

    private StrongResult Acquire(int node, string owner) =>
        Ask(node, new StrongStep(StepKind.Acquire, Key) { Owner = owner, Lease = TimeSpan.FromSeconds(10) }).Value;

    private (StepResult Seen, double Seconds) WaitForLock(int node)
    {
        long began = World.Now;
        StrongResult result = Ask(node, new StrongStep(StepKind.Inspect, Key) { Owner = "second", WaitTime = TimeSpan.FromSeconds(4) }).Value;
        return (result.Steps[0], new TimeSpan(World.Now - began).TotalSeconds);
    }

    private KvResult<StrongResult> Ask(int node, StrongStep step) =>
        _cluster.Ask<RegisterResponse>(node, to => new GatewayStrongRequest(new StrongRequest(Bucket, [step]), to)).Result;

    private sealed class Listener(RegisterTests test) : IWorldObserver
    {
        public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
        {
            if (from.Node != to.Node)
                test._sent.Add(message);
            if (message is RaftEnvelopes batch && Array.Exists(batch.Envelopes, static one => one.Message is AppendRequest))
                test._leader = process.Node.Index;
        }
    }
}
