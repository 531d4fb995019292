using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests;

/// <summary>Five members and a spare machine, whose messages a test can lose. It records its clients' requests for the checker.</summary>
/// <remarks>A request only begins in its method. <see cref="Wait"/> runs the world until all have ended.</remarks>
internal sealed class RacingCluster
{
    private const int Members = 5;

    private readonly DistantCluster _cluster;
    private readonly List<Booking> _history = [];
    private int _open;

    public RacingCluster(WorldSeams? seams = null, int replicas = 3, Durability durability = Durability.Always)
    {
        _cluster = new DistantCluster(
            layout: null,
            Members,
            machines: Members + 1,
            static node => node with { Reaping = node.Reaping with { Grace = TimeSpan.FromSeconds(1) } },
            (seams ?? new()) with { Shape = shape => shape with { Replicas = replicas, Durability = durability, Refuses = true } });
        Network = LossyNetwork.Of(World);
        A = Accounts(index: 0).First();
        B = Accounts(index: 1).First(other => LeaderOf(other) != LeaderOf(A));
        Origin = World.Nodes.First(node => node != LeaderOf(A) && node != LeaderOf(B));
    }

    public SimWorld World => _cluster.World;

    public LossyNetwork Network { get; }

    public Account A { get; }

    /// <summary>It has another leader than <see cref="A"/>.</summary>
    public Account B { get; }

    /// <summary>A member that leads neither account, so that its tasks pass the network.</summary>
    public SimNode Origin { get; }

    public SimNode Spare => World.Nodes[Members];

    /// <summary>The first promise that the cluster has broken; null for none.</summary>
    public Violation? Violation => World.Violation ?? new TransactionChecker(_history).Check();

    /// <summary>Keys of a database of Redis.</summary>
    public static IEnumerable<Account> Accounts(int index, string bucket = Bank.Database) =>
        Enumerable.Range(0, 200).Select(at => new Account(index, EntryKey.FromText(bucket, $"account-{index}-{at}"), AccountKind.Text));

    public Group GroupOf(Account account) => new GroupMap(RingSnapshot.Of(World.Line.Newest.Ring)).Of(account.Stored);

    public SimNode LeaderOf(Account account)
    {
        Group group = GroupOf(account);
        var locate = new LeaderRequest(group.Name, Term: 0, new LogRequestId(Origin: 2, Number: 1, DoneBelow: 0), new LocateTask(false));
        SimNode voter = group.Members.Select(World.NodeOf).First(static node => node.IsUp);
        var located = _cluster.Ask<LeaderResponses>(voter.Index, to => new LeaderRequests([locate], to), ActorRole.Groups);
        return World.NodeOf(located.Responses.Single().Leader!.Value);
    }

    public SimNode[] FollowersOf(Account account) => [.. GroupOf(account).Address.Voters.Select(World.NodeOf).Except([LeaderOf(account)])];

    public void Pass(double seconds) => _cluster.Pass(seconds);

    public void Wait() => World.RunUntil(() => _open == 0, long.MaxValue);

    public Booking Command(SimNode node, Account account, StepVerb verb)
    {
        Booking booking = Book(node, (account, verb));
        Ask<GatewayOperationResponse>(booking, to => new GatewayOperationRequest(account.Key, booking.Steps[0].Command, new(), to), done =>
        {
            booking.Steps[0].Take(done.Result.ValueOrDefault?.Reply ?? default);
            End(booking, done.Result.Error);
        });
        return booking;
    }

    /// <summary>As MGET of keys in one group. The booking commits only if all accounts have a result.</summary>
    public Booking AtomicRead(SimNode node, params Account[] accounts)
    {
        (Account, StepVerb)[] reads = Array.ConvertAll(accounts, static account => (account, StepVerb.Read));
        Booking booking = Book(node, reads);
        RunCommand[] commands = Array.ConvertAll(booking.Steps, static step => new RunCommand(step.Account.Stored, step.Command));
        var run = new GatewayRunRequest(Bank.Database, commands, RequestOptions.Default, default) { IsAtomic = true };
        Ask<GatewayRunResponse>(booking, to => run with { ReplyTo = to }, done =>
        {
            if (done.Results.Count(static result => result.IsSuccess) < commands.Length)
                return;
            foreach ((BookingStep step, KvResult<OperationResult> result) in booking.Steps.Zip(done.Results))
                step.Take(result.Value.Reply);
            End(booking, error: null);
        });
        return booking;
    }

    public Booking PlainRead(SimNode node, Account account, int r)
    {
        Booking booking = Book(node, (account, StepVerb.Read));
        Ask<GetResponse>(booking, to => new GatewayGetRequest(account.Key, new(R: r, Mode: QuorumMode.Strict), to), done =>
        {
            booking.Steps[0].Found = [.. done.Result.ValueOrDefault?.Siblings.SelectMany(static one => Account.StatementOf(one.Value)) ?? []];
            End(booking, done.Result.Error);
        });
        return booking;
    }

    /// <summary>As KV.SET, which passes no log.</summary>
    public Booking PlainWrite(SimNode node, Account account)
    {
        Booking booking = Book(node, (account, StepVerb.Set));
        var put = new PutRequest(Encoding.ASCII.GetBytes($"({booking.Number:00000})"));
        Ask<PutResponse>(
            booking, to => new GatewayPutRequest(account.Key, put, new() { KeepsSiblings = true }, to), done => End(booking, done.Result.Error));
        return booking;
    }

    /// <summary>Runs the steps of a transaction, and keeps their keys.</summary>
    /// <param name="isOldest">It ends the holds of other transactions. Otherwise a later one is younger.</param>
    /// <param name="thenWrites">Its commit appends to this account; null for none.</param>
    /// <returns>Begins its commit.</returns>
    public Func<Booking> Hold(SimNode node, (Account, StepVerb)[] steps, bool isOldest = false, Account? thenWrites = null)
    {
        Booking booking = Book(node, thenWrites is null ? steps : [.. steps, (thenWrites, StepVerb.Append)]);
        var attempt = new TransactionAttempt((ulong)booking.Number, isOldest ? 0 : World.Now, new(Timeout: TimeSpan.FromSeconds(3)));
        Send(TransactionAction.Run, booking.Steps[..steps.Length], done =>
        {
            foreach ((BookingStep step, ReadOnlyMemory<byte> reply) in booking.Steps.Zip(done.Replies))
                step.Take(reply);
        });
        Wait();
        return () =>
        {
            Send(TransactionAction.Commit, booking.Steps[steps.Length..], done => End(booking, done.Error));
            return booking;
        };

        void Send(TransactionAction action, BookingStep[] some, Action<TransactionResponse> answered)
        {
            TransactionStep[] sent = [.. some.Select(static one => new TransactionStep(one.Account.Key, one.Command))];
            Ask(booking, to => new TransactionRequest(attempt, action, sent, action == TransactionAction.Run, to), answered, ActorRole.Origin);
        }
    }

    /// <summary>Holds the names of all accounts, as KEYS does before it asks the replicas.</summary>
    public void HoldRange(SimNode node, Action granted)
    {
        var attempt = new TransactionAttempt(ulong.MaxValue, World.Now, new(Timeout: TimeSpan.FromSeconds(3)));
        TransactionStep[] range = [new(A.Key, RangeOf("account-"))];
        Ask<TransactionResponse>(node, to => new TransactionRequest(attempt, TransactionAction.Run, range, true, to), done =>
        {
            done.Error.ShouldBeNull();
            granted();
        }, ActorRole.Origin);
    }

    public static CommandOperation RangeOf(string prefix) => new(["kv.range"u8.ToArray(), Encoding.ASCII.GetBytes(prefix)], IsResp3: false);

    /// <summary>Runs a whole transaction, which must commit.</summary>
    public Booking Commit(SimNode node, params (Account, StepVerb)[] steps) => Succeed(Hold(node, steps)());

    /// <summary>Waits for a request, which must succeed.</summary>
    public Booking Succeed(Booking booking)
    {
        Wait();
        booking.CommittedAt.ShouldNotBeNull($"{booking}; {World.Violation}");
        return booking;
    }

    /// <summary>Stages and commits a change of the members.</summary>
    public void BeginChange(params StagedChange[] changes)
    {
        foreach (StagedChange change in changes)
            Decide(to => new TopologyStageRequest(change, IsTakenBack: false, to));
        Decide(to => new TopologyCommitRequest(World.Line.Newest.Epoch, to));
    }

    public void BeginJoin()
    {
        World.Deployment.StartJoiner(Spare, World.Line.Newest);
        BeginChange(new StagedChange(ChangeKind.Join, Spare.Id, Spare.Member));
    }

    public void Decide(Func<Address, Message> order) => _cluster.Decide(order, World.Nodes.First(static node => node.IsUp).Index);

    /// <summary>Waits for the end of the change.</summary>
    public void Settle()
    {
        World.RunUntil(() => World.Line.Newest.Phase == TopologyPhase.Settled, World.Now + TimeSpan.TicksPerMinute);
        World.Line.Newest.Phase.ShouldBe(TopologyPhase.Settled, $"{World.Violation}");
        Pass(seconds: 2);
    }

    /// <summary>The other nodes notice it at once.</summary>
    public void Kill(params SimNode[] nodes) => Array.ForEach(nodes, node => World.Crash(node, losesPower: false));

    private Booking Book(SimNode node, params (Account Account, StepVerb Verb)[] steps)
    {
        int number = _history.Count + 1;
        BookingStep[] all = [.. steps.Select(step => new BookingStep(step.Account, step.Verb, number))];
        _history.Add(new Booking(number, all, World.Now, "a request") { Node = node.Index });
        return _history[^1];
    }

    // The node has sent the reply before this tick, so the checker orders the next request after it.
    private void End(Booking booking, KvError? error) =>
        (booking.CommittedAt, booking.IsRefused) = (error is null ? World.Now - 1 : null, error?.Outcome == KvOutcome.NotAttempted);

    private void Ask<T>(Booking booking, Func<Address, Message> request, Action<T> answered, ActorRole role = ActorRole.Gateway) =>
        Ask(World.Nodes[booking.Node], request, answered, role);

    private void Ask<T>(SimNode node, Func<Address, Message> request, Action<T> answered, ActorRole role)
    {
        _open++;
        World.Calls.Ask(node, new Address(node.Id, role, 0), request, 30 * TimeSpan.TicksPerSecond, reply =>
        {
            _open--;
            if (reply is T response)
                answered(response);
        });
    }
}
