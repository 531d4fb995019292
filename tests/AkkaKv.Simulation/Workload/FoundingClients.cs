using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Clients that work before, during and after a founding. They race for the same names, and for the same pair of keys.</summary>
internal sealed class FoundingClients(SimWorld world)
{
    public const string Refuses = "without a founder, a request that needs an order is refused with the founder's name";
    public const string KeepsPuts = "without a founder plain puts are served, and the founded cluster has them";
    public const string IsOrdered = "across a founding no transaction is seen in part, and no condition succeeds twice";

    private const string Bucket = "founding";
    private const long PatienceTicks = 10 * Second;
    private const int ClientCount = 4;

    private readonly RandomSource _random = world.Streams.Of("founding-clients");
    private readonly List<string> _puts = [];
    private readonly HashSet<string> _claimed = [];
    private NodeId? _missing;
    private int _numbers;
    private int _working;
    private bool _isStopping;

    public void Start(NodeId missing)
    {
        _missing = missing;
        for (_working = 0; _working < ClientCount; _working++)
            Next();
    }

    /// <summary>The founder or the operator is on the way, so any request may succeed or fail from now on.</summary>
    public void ExpectFounding() => _missing = null;

    public void StopAndCheck()
    {
        _isStopping = true;
        world.RunUntil(() => _working == 0, world.Now + (3 * PatienceTicks));
        foreach (string name in _puts.TakeWhile(_ => world.Violation is null))
        {
            Message? read = world.Await<Message?>(done => Ask(to => new GatewayGetRequest(KeyOf(name), RequestOptions.Default, to), done));
            if (read is not GetResponse { Result.ValueOrDefault.Found: true })
                world.Fail(KeepsPuts, $"{name} was acknowledged, and is not found: {(read as GetResponse)?.Result.Error?.Detail}");
        }

        if (Set("last") is { } error)
            world.Fail(IsOrdered, $"the founded cluster serves no command: {error.Detail}");
    }

    /// <returns>Null when the command has succeeded.</returns>
    public KvError? Set(string name) => ErrorOf(world.Await<Message?>(done => Ask(to => SetOf(name, to), done)));

    private static EntryKey KeyOf(string name) => EntryKey.FromText(Bucket, name);

    private static CommandOperation CommandOf(params string[] words) => new([.. words.Select(Encoding.ASCII.GetBytes)], IsResp3: false);

    private static GatewayOperationRequest SetOf(string name, Address replyTo) =>
        new(KeyOf(name), CommandOf("set", name, "1"), RequestOptions.Default, replyTo);

    private static KvError? ErrorOf(Message? reply) => reply switch
    {
        PutResponse put => put.Result.Error,
        GatewayOperationResponse command => command.Result.Error,
        RegisterResponse strong => strong.Result.Error,
        TransactionResponse transaction => transaction.Error,
        _ => new KvError(KvErrorCode.QuorumNotReached, "The node did not respond.", KvOutcome.Indeterminate),
    };

    private void Next()
    {
        if (_isStopping)
            _working--;
        else
            world.After(_random.Micros(1_000, 60_000), _random.Of<Action>(Put, Claim, Claim, WritePair, ReadPair, Command, WriteStrong));
    }

    private void Put()
    {
        string name = $"put-{++_numbers}";
        Ask(to => new GatewayPutRequest(KeyOf(name), new PutRequest("1"u8.ToArray()), RequestOptions.Default, to), reply =>
        {
            if (ErrorOf(reply) is not { } error)
                _puts.Add(name);
            else if (_missing is not null)
                world.Fail(KeepsPuts, $"{name} failed: {error.Detail}");
            Next();
        });
    }

    private void Claim()
    {
        string name = $"claim-{world.Now / (Second / 5)}";
        var ifAbsent = new RequestOptions { Order = WriteOrder.IfUnchanged };
        Ask(to => new GatewayPutRequest(KeyOf(name), new PutRequest("1"u8.ToArray()), ifAbsent, to), reply =>
        {
            if (ErrorOf(reply) is null && !_claimed.Add(name))
                world.Fail(IsOrdered, $"two clients got {name}");
            OnOrdered("a conditional put", reply);
        });
    }

    private void Command() => Ask(static to => SetOf("command", to), reply => OnOrdered("SET", reply));

    private void WriteStrong()
    {
        var put = new StrongRequest(StrongNames.Prefix + Bucket, [new StrongStep(StepKind.Put, "key"u8.ToArray())]);
        Ask(to => new GatewayStrongRequest(put, to), reply => OnOrdered("a strong put", reply));
    }

    private void WritePair()
    {
        string value = $"{++_numbers}";
        Transact(name => CommandOf("set", name, value), static _ => { });
    }

    private void ReadPair() => Transact(static name => CommandOf("get", name), replies =>
    {
        if (!replies[0].Span.SequenceEqual(replies[1].Span))
            world.Fail(IsOrdered, $"a transaction read {string.Join(" and ", replies.Select(one => Encoding.ASCII.GetString(one.Span)))}");
    });

    private void Transact(Func<string, CommandOperation> commandOf, Action<IReadOnlyList<ReadOnlyMemory<byte>>> committed)
    {
        SimNode node = AnyNode();
        var attempt = new TransactionAttempt(_random.NextUInt64(), node.ClusterNow.UtcTicks, RequestOptions.Default);
        TransactionStep[] steps = [new(KeyOf("left"), commandOf("left")), new(KeyOf("right"), commandOf("right"))];
        Send(TransactionAction.Run, steps, ran =>
        {
            if (ran is TransactionResponse { Error: null } run)
                Send(TransactionAction.Commit, [], ended => OnEnded(run, ended));
            else
                OnOrdered("a transaction", ran);
        });

        void Send(TransactionAction action, TransactionStep[] some, Action<Message?> answered) => world.Calls.Ask(
            node,
            node.Origin(),
            to => new TransactionRequest(attempt, action, some, IsFirst: action == TransactionAction.Run, to),
            PatienceTicks,
            answered);

        void OnEnded(TransactionResponse run, Message? ended)
        {
            if (ErrorOf(ended) is null)
                committed(run.Replies);
            OnOrdered("a transaction", ended);
        }
    }

    private void OnOrdered(string request, Message? reply)
    {
        KvError? error = ErrorOf(reply);
        if (_missing is { } founder && !(error is { Outcome: KvOutcome.NotAttempted } && error.Detail.Contains(founder.Name)))
            world.Fail(Refuses, $"without {founder}, {request} ended with: {error?.Detail ?? "success"}");
        Next();
    }

    private SimNode AnyNode() => _random.Of<SimNode>(Array.FindAll(world.Nodes, static node => node.IsUp));

    private void Ask(Func<Address, Message> request, Action<Message?> answered)
    {
        SimNode node = AnyNode();
        world.Calls.Ask(node, new Address(node.Id, ActorRole.Gateway, 0), request, PatienceTicks, answered);
    }
}
