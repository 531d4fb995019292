using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Seeds;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A key whose value is its statement: a string or a list with the amounts of its bookings.</summary>
internal sealed record Account(EntryKey Key, bool IsList)
{
    public StoreKey Stored => StoreKey.Holding(Key.Bucket, Key.Name.Span);

    public TransactionStep Read => IsList ? StepOf("lrange", "0", "-1") : StepOf("get");

    /// <summary>The amounts in a reply, in a plain value or in JSON.</summary>
    public static int[] StatementOf(ReadOnlyMemory<byte> text) =>
        [.. Encoding.ASCII.GetString(text.Span).Split('(').Skip(1)
            .Select(static one => int.Parse(one.Split(')')[0], CultureInfo.InvariantCulture))];

    public TransactionStep Book(int amount) => StepOf(IsList ? "rpush" : "append", $"({amount})");

    public TransactionStep StepOf(string name, params string[] arguments) =>
        new(Key, new CommandOperation([.. arguments.Prepend(Key.NameText).Prepend(name).Select(Encoding.ASCII.GetBytes)], IsResp3: false));

    public override string ToString() => Key.NameText;
}

/// <summary>A transaction as its client knows it.</summary>
/// <param name="Amount">No other one has it.</param>
/// <param name="Written">A transfer has two accounts, a deposit one, and an audit none.</param>
internal sealed record Booking(int Amount, Account[] Written, long Invoked)
{
    /// <summary>The statements before it.</summary>
    public OrderedDictionary<Account, int[]> Seen { get; } = [];

    /// <summary>When it was acknowledged.</summary>
    public long? CommittedAt { get; set; }

    /// <summary>False until its commit is sent, and after a refusal.</summary>
    public bool MayAppear { get; set; }

    public TransactionStep[] Writes => [.. Written.Select((account, index) => account.Book(index == 0 ? Amount : -Amount))];

    public override string ToString() => $"booking {Amount} on [{string.Join(' ', Written.AsEnumerable())}] at {Invoked / 1e4:0.000} ms";
}

/// <summary>Runs transactions on accounts through any node, and records them for as long as the promises hold.</summary>
internal sealed class Bank : IWorldObserver
{
    public const string Bucket = "bank";

    private const long PatienceTicks = 4 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly VoterCopies[] _copies;

    public Bank(SimWorld world)
    {
        (_world, _random) = (world, world.Streams.Of("bank"));
        int strong = _random.Of(0, 0, 2, 4), partitions = world.Shape.Partitions;
        Accounts = [.. Enumerable.Range(0, 4).Select(at =>
            new Account(EntryKey.FromText(at < strong ? StrongNames.Prefix + Bucket : Bucket, $"account-{at}"), IsList: at % 2 == 1))];
        _copies = [.. Accounts.Select(one =>
            new VoterCopies(world, one.Stored, RegisterState.TermKeyOf(new Token(one.Stored.Hash).PartitionIn(partitions), partitions)))];
        world.Observers.Add(this);
    }

    public Account[] Accounts { get; }

    public List<Booking> History { get; } = [];

    public bool IsIntact { get; private set; } = true;

    public KvError? LastError { get; private set; }

    /// <summary>Is called when a coordinator sends a step.</summary>
    public Action<TransactionVerb>? Sends { get; set; }

    public RequestOptions Options => (_world.Shape.Resizes ? (int?)null : (_world.Shape.Replicas / 2) + 1) switch
    {
        var majority => new(N: null, majority, majority, QuorumMode.Strict, TimeSpan.FromMilliseconds(_random.Of(300, 1500, 1500))),
    };

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        foreach (VoterCopies copies in _copies)
            copies.Observe(message);
        OrderedOperation? sent = (message as GatewayOperationRequest)?.Operation ?? (message as GatewayStrongRequest)?.Operation;
        if (sent is not TransactionOperation step)
            return;
        Sends?.Invoke(step.Verb);
        if (step.Verb == TransactionVerb.OpenRecord)
            AddRecord(DecisionRecord.KeyOf(step.Decision.Record));
    }

    public void DataLost(SimNode node) => Array.ForEach(_copies, copies => copies.NoteLoss(node));

    /// <summary>Reads some accounts, and books an amount on the first ones, in one of the ways of clients.</summary>
    public void Run(SimNode node, Account[] read, int written, Action<Booking> done)
    {
        var booking = new Booking(History.Count + 1, read[..written], _world.Now);
        History.Add(booking);
        var attempt = new TransactionAttempt(_random.NextUInt64(), node.ClusterNow.UtcTicks, Options)
        {
            IsOptimistic = written == 0 && _random.Chance(0.5),
            IsRepeated = _random.Chance(0.4),
        };
        (bool takesAllAtOnce, bool writesAtCommit) = (_random.Chance(0.5), _random.Chance(0.5));
        Queue<(TransactionAction Action, TransactionStep[] Steps)> plan = [];
        if (!attempt.IsOptimistic && _random.Chance(0.1))
            plan = new([(TransactionAction.Block, [read[0].StepOf("type")]), (TransactionAction.Await, [])]);
        foreach (Account[] some in read.Length == 1 ? [] : read.Chunk(takesAllAtOnce ? read.Length : 1))
            plan.Enqueue((TransactionAction.Run, [.. some.Select(static account => account.Read)]));
        if (read.Length > 1 && !writesAtCommit)
            plan.Enqueue((TransactionAction.Run, booking.Writes));
        plan.Enqueue(read is [var only]
            ? (TransactionAction.Execute, [only.Read, .. booking.Writes])
            : (TransactionAction.Commit, writesAtCommit ? booking.Writes : []));
        Next(isFirst: true);

        void Next(bool isFirst)
        {
            (TransactionAction action, TransactionStep[] steps) = plan.Dequeue();
            var coordinator = new Address(node.Id, ActorRole.Transactions, 0);
            booking.MayAppear = plan.Count == 0;
            _world.Calls.Ask(node, coordinator, to => new TransactionRequest(attempt, action, steps, isFirst, to), PatienceTicks, reply =>
            {
                var response = reply as TransactionResponse;
                foreach ((TransactionStep step, var bytes) in steps.Zip(response?.Replies ?? []))
                    booking.Seen.TryAdd(Accounts.First(account => account.Key == step.Key), Account.StatementOf(bytes));
                if (response is null)
                    node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
                if (response is { Error: null } && plan.Count > 0)
                    Next(isFirst: false);
                else
                    done(End(booking, response is not null, response?.Error));
            });
        }
    }

    /// <summary>A command outside of a transaction, on an ordinary string.</summary>
    public void Deposit(SimNode node, Account account, Action done)
    {
        var booking = new Booking(History.Count + 1, [account], _world.Now) { MayAppear = true };
        History.Add(booking);
        Ask(node, account, to => new GatewayOperationRequest(account.Key, booking.Writes[0].Command!, Options, to), reply =>
        {
            End(booking, reply is not null, (reply as GatewayOperationResponse)?.Result.Error);
            done();
        });
    }

    /// <summary>A read outside of a transaction; null after a failure.</summary>
    public void Get(SimNode node, Account account, Action<int[]?> done) => Ask(
        node,
        account,
        to => account.Stored.IsStrong
            ? new GatewayStrongRequest(new StrongRequest(account.Key.Bucket, [new StrongStep(StepKind.Get, account.Key.Name)]), to)
            : new GatewayGetRequest(account.Key, Options, to),
        reply => done(reply switch
        {
            RegisterResponse { Result.ValueOrDefault.Steps: [var step] } => Account.StatementOf(step.Value),
            GetResponse { Result.ValueOrDefault: { } read } => [.. read.Siblings.SelectMany(static one => Account.StatementOf(one.Value))],
            _ => null,
        }));

    private void AddRecord(StoreKey record) => Array.ForEach(_copies, copies => copies.Add(record));

    private void Ask(SimNode node, Account account, Func<Address, Message> request, Action<Message?> answered) =>
        _world.Calls.Ask(node, node.Life?.GatewayOf(account.Stored) ?? default, request, PatienceTicks, answered);

    private Booking End(Booking booking, bool isAnswered, KvError? error)
    {
        IsIntact &= Array.TrueForAll(_copies, static copies => copies.AreIntact);
        booking.MayAppear &= !IsIntact || error is not { Outcome: KvOutcome.NotAttempted };
        (booking.CommittedAt, LastError) = (isAnswered && error is null && IsIntact ? _world.Now : null, error);
        return booking;
    }
}
