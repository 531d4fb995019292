using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Runs transactions and single commands on a few accounts, and records them for as long as the promises hold.</summary>
internal sealed class Bank : IWorldObserver
{
    public const string Bucket = WorldShape.TransactionBucket;

    /// <summary>A database of Redis, for drills beside the accounts.</summary>
    public const string Database = "db0";

    private const long PatienceTicks = 4 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly List<VoterCopies> _copies;
    private readonly HashSet<StoreKey> _unordered = [];
    private readonly HashSet<int> _open = [];
    private string? _excuse;

    public Bank(SimWorld world)
    {
        (_world, _random, Transactions) = (world, world.Streams.Of("bank"), new TransactionClient(world));
        int strong = _random.Of(0, 0, 0, 0, 2, 4);
        AccountKind[] kinds = [AccountKind.Text, AccountKind.List, AccountKind.Text, _random.Of(AccountKind.Text, AccountKind.Stream)];
        Accounts = [.. kinds.Select((kind, at) => new Account(at, KeyOf(at), kind))];
        _copies = [.. Accounts.Select(one => VoterCopies.OfOrdered(world, one.Stored))];
        world.Observers.Add(this);

        // Other names share other partitions and leaders.
        EntryKey KeyOf(int at) =>
            EntryKey.FromText(at < strong ? StrongNames.Prefix + Bucket : Bucket, $"account-{at}{(char)('a' + _random.Next(26))}");
    }

    public Account[] Accounts { get; }

    public TransactionClient Transactions { get; }

    public List<Booking> History { get; } = [];

    /// <summary>Why later replies are not checked; null while they are.</summary>
    public string? Excuse => _excuse ??= _copies.TrueForAll(static copies => copies.AreIntact) ? null : Excuses.LostMajority;

    /// <summary>A key has had a write without an order. Later replies about it are not checked, but those about the others are.</summary>
    public bool HasUnordered => _unordered.Count > 0;

    public KvError? LastError { get; private set; }

    /// <summary>Is called when a node is about to store an account, a prepare or the entry of a log.</summary>
    public Action<SimNode>? Stores { get; set; }

    /// <summary>Majorities. Where the cluster refuses, they are sloppy as those of Redis: no fallback may decide a reply.</summary>
    public RequestOptions Options => new(
        N: null, _world.Shape.Majority, DrawW(), Mode, TimeSpan.FromMilliseconds(_random.Of(300, 1500, 1500)));

    private bool Refuses => _world.Shape.Refuses;

    private QuorumMode Mode => Refuses ? QuorumMode.Sloppy : QuorumMode.Strict;

    private int? DrawW() => _world.Shape.WritesAlone ? 1
        : _world.Shape.Datacenters is not null && _random.Chance(0.3) ? Quorums.Each
        : _world.Shape.Majority;

    /// <summary>An acknowledged booking is lost with most copies of this key, as with those of an account.</summary>
    public void DependsOn(StoreKey record) => _copies.Add(VoterCopies.OfOrdered(_world, record));

    public static OperationOutcome OutcomeOf(Message? reply, KvError? error) =>
        error is { Outcome: KvOutcome.NotAttempted } ? OperationOutcome.NotAttempted
        : reply is not null && error is null ? OperationOutcome.Ok : OperationOutcome.Indeterminate;

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (!Refuses && message is ReplicaPutRequest { Key.Bucket: Bucket } put)
            _unordered.Add(put.Key);
    }

    public bool IsOrdered(Account account) => !_unordered.Contains(account.Stored);

    /// <summary>The client of a killed coordinator may still wait. Its booking can commit, and has the same excuses as any other.</summary>
    public void EndOpenBookings()
    {
        foreach (int number in _open.Order().ToArray())
            End(History[number - 1], OperationOutcome.Indeterminate, error: null);
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        foreach (VoterCopies copies in write.Key.IsDecision ? _copies : [])
            copies.Add(write.Key);
        bool isOfBank = write.Key.IsDecision || Array.Exists(Accounts, one => one.Stored.Equals(write.Key));
        if (write.Space == StoreSpace.Entries || (write.Space == StoreSpace.Objects && isOfBank))
            Stores?.Invoke(node);
    }

    /// <param name="retries">Continues the core's loop after a refusal. Each attempt is a booking of its own.</param>
    public void Transact(SimNode node, IEnumerable<(Account, StepVerb)> steps, Action<Booking> done, bool retries = false)
    {
        (Account, StepVerb)[] all = [.. steps];
        Booking? last = null;
        new SimAttempts(_world, _random).Run(Transactions.LoopOf(all), Attempt, () => done(last!));

        void Attempt(AttemptOptions planned, Action<KvError?> ended)
        {
            Booking booking = last = Begin("a transaction", node, all);
            Transactions.Run(node, booking.Steps, planned with { Options = Options }, (outcome, error) =>
            {
                End(booking, outcome, error);
                ended(retries && Excuse is null ? error : null);
            });
        }
    }

    /// <summary>A command outside of a transaction, where its reply is promised to be right; otherwise a transaction of it.</summary>
    public void Run(SimNode node, Account account, StepVerb verb, Action done)
    {
        bool isLinearizable = Refuses || account.Stored.IsStrong;
        if (!_world.Line.KnowsFounding(node) || (!isLinearizable && verb == StepVerb.Read))
            Transact(node, [(account, verb)], _ => done());
        else if (!Refuses || account.Stored.IsStrong || _random.Chance(0.3))
            RunAlone(node, account, verb, done);
        else if (verb == StepVerb.Read && account.Kind != AccountKind.Stream && _random.Chance(0.4))
            ReadLarge(node, account, done);
        else
            Pipe(node, [(account, verb)], isAtomic: false, done);
    }

    /// <summary>A pipeline, whose commands are bookings of their own, or an MGET. Where neither is promised, a transaction.</summary>
    public void Pipe(SimNode node, (Account Account, StepVerb Verb)[] steps, bool isAtomic, Action done)
    {
        if (!_world.Line.KnowsFounding(node) || !(Refuses || isAtomic) || steps.Any(static one => one.Account.Stored.IsStrong))
        {
            Transact(node, steps, _ => done());
            return;
        }

        Booking[] bookings = isAtomic ? [Begin("an MGET", node, steps)] : [.. steps.Select(step => Begin("a pipeline", node, [step]))];
        BookingStep[] all = [.. bookings.SelectMany(static one => one.Steps)];
        RunCommand[] commands = Array.ConvertAll(all, static step => new RunCommand(step.Account.Stored, step.Command));
        var run = new GatewayRunRequest(Bucket, commands, Options with { WithoutContext = true }, default) { IsAtomic = isAtomic };
        Ask(node, all[0].Account, to => run with { ReplyTo = to }, reply =>
        {
            KvResult<OperationResult>[] results = (reply as GatewayRunResponse)?.Results ?? [];
            foreach ((BookingStep step, KvResult<OperationResult> result) in all.Zip(results).Where(static pair => pair.Second.IsSuccess))
                step.Take(result.Value.Reply);
            foreach ((int at, Booking booking) in bookings.Index())
            {
                KvResult<OperationResult> result = results.ElementAtOrDefault(at);
                bool isLeftOut = reply is not null && result is { IsSuccess: false, Error: null };
                End(booking, isLeftOut ? OperationOutcome.NotAttempted : OutcomeOf(reply, result.Error), result.Error);
            }

            done();
        });
    }

    // As a read whose reply is too large for a leader.
    private void ReadLarge(SimNode node, Account account, Action done)
    {
        Booking booking = Begin("a large read", node, [(account, StepVerb.Read)]);
        Ask(node, account, to => new GatewayGetRequest(account.Key, Options, to) { IsCommand = true }, reply =>
        {
            KvError? error = (reply as GetResponse)?.Result.Error;
            booking.Steps[0].Found = StatementOf(reply);
            End(booking, OutcomeOf(reply, error), error);
            done();
        });
    }

    private void RunAlone(SimNode node, Account account, StepVerb verb, Action done)
    {
        Booking booking = Begin("a command", node, [(account, verb)]);
        Send(node, account, booking.Steps[0].Command, (outcome, reply) =>
        {
            // Without a majority, a delete that finds nothing writes nothing. It is no part of the order.
            bool mayBeUnordered = !Refuses && !account.Stored.IsStrong && verb == StepVerb.Delete && reply.Span.StartsWith(":0"u8);
            if (outcome == OperationOutcome.Ok)
                booking.Steps[0].Take(reply);
            End(booking, mayBeUnordered ? OperationOutcome.NotAttempted : outcome, LastError);
            done();
        });
    }

    /// <summary>A command that is not recorded.</summary>
    public void Send(SimNode node, Account account, CommandOperation command, Action<OperationOutcome, ReadOnlyMemory<byte>> done) => Ask(
        node,
        account,
        to => account.Stored.IsStrong
            ? new GatewayStrongRequest(StrongOf(account, command.IsRead ? StepKind.Get : StepKind.Put), to) { Operation = command }
            : new GatewayOperationRequest(account.Key, command, Options, to),
        reply =>
        {
            (var strong, var ordered) = ((reply as RegisterResponse)?.Result, (reply as GatewayOperationResponse)?.Result);
            LastError = strong?.Error ?? ordered?.Error;
            done(OutcomeOf(reply, LastError), strong?.ValueOrDefault?.Steps[0].Value ?? ordered?.ValueOrDefault?.Reply ?? default);
        });

    /// <summary>A plain read, which is not recorded: it may see a write that is later undone. Null after a failure.</summary>
    public void Get(SimNode node, Account account, Action<int[]?> done) => Ask(
        node,
        account,
        to => account.Stored.IsStrong
            ? new GatewayStrongRequest(StrongOf(account, StepKind.Get), to)
            : new GatewayGetRequest(account.Key, MeetingAllWrites(Options), to),
        reply => done(StatementOf(reply)));

    // A majority of the cluster's N would not meet the writes of a bucket with a larger one.
    private RequestOptions MeetingAllWrites(RequestOptions options) =>
        options with { Mode = QuorumMode.Strict, R = _world.Shape.OwnQuorum()?.R ?? options.R };

    private static StrongRequest StrongOf(Account one, StepKind kind) => new(one.Key.Bucket, [new StrongStep(kind, one.Key.Name)]);

    private static int[]? StatementOf(Message? reply) => reply switch
    {
        RegisterResponse { Result.ValueOrDefault.Steps: [var step] } => Account.StatementOf(step.Value),
        GetResponse { Result.ValueOrDefault: { } read } => [.. read.Siblings.SelectMany(static one => Account.StatementOf(one.Value))],
        _ => null,
    };

    private void Ask(SimNode node, Account account, Func<Address, Message> request, Action<Message?> answered) =>
        _world.Calls.Ask(node, account.Stored, request, PatienceTicks, answered);

    private Booking Begin(string way, SimNode node, IEnumerable<(Account Account, StepVerb Verb)> steps)
    {
        int number = History.Count + 1;
        BookingStep[] all = [.. steps.Select(step => new BookingStep(step.Account, step.Verb, number))];
        History.Add(new Booking(number, all, _world.Now, way) { Node = node.Index, IsRefused = !node.IsUp });
        _open.Add(number);
        return History[^1];
    }

    private void End(Booking booking, OperationOutcome outcome, KvError? error)
    {
        LastError = error;
        _open.Remove(booking.Number);
        foreach (BookingStep step in booking.Steps)
        {
            if (!_world.Excuses.Checks("steps of transactions and commands", IsOrdered(step.Account) ? null : Excuses.Unordered))
                step.ForgetReply();
        }

        string? failure = outcome == OperationOutcome.Ok ? null : outcome == OperationOutcome.NotAttempted ? "refused" : "unknown outcome";
        _world.Excuses.Checks($"replies to {booking.Way}", Excuse ?? failure);
        if (Excuse is not null)
            return;

        // The node has sent the reply before this tick. The checker would take a request that begins now for a concurrent one.
        booking.CommittedAt = outcome == OperationOutcome.Ok ? _world.Now - 1 : null;
        booking.IsRefused = outcome == OperationOutcome.NotAttempted || (booking.IsRefused && outcome != OperationOutcome.Ok);
        _world.Trace.Tell?.Invoke($"{booking} {error?.Detail}");
    }
}
