using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Simulation.Virtual;

namespace AkkaKv.Core.Tests.Agreement;

/// <summary>What is broken on purpose, to see that the property notices.</summary>
internal enum DecisionMutant
{
    None,

    /// <summary>A proposer hears of nothing accepted, and asks for its own value always.</summary>
    IgnoresAccepted,

    /// <summary>An acceptor takes its writes for durable as soon as it has sent them.</summary>
    AnswersBeforeDurable,

    /// <summary>Voters are asked whichever data directory they have.</summary>
    ForgetsStoreIds,
}

/// <summary>
/// Some acceptors and proposals on a network that loses, doubles, delays and reorders, all from one seed. Acceptors crash
/// and come back with their durable facts; one may come back with a new, empty directory.
/// </summary>
internal sealed class DecisionWorld : IVirtualWorld
{
    public const string Decision = "test/1";

    private readonly ulong _seed;
    private readonly DecisionMutant _mutant;
    private readonly RandomSource _random;
    private readonly VirtualRuntime _runtime;
    private readonly List<DecisionNode> _nodes = [];
    private bool _isHealed;

    public DecisionWorld(ulong seed, DecisionMutant mutant = DecisionMutant.None)
    {
        _seed = seed;
        _mutant = mutant;
        _random = new RandomSource(seed);
        _runtime = new VirtualRuntime(this);
    }

    /// <summary>What proposals were told, by their number.</summary>
    public List<(ulong Proposal, string? Value, string Reason)> Answers { get; } = [];

    /// <summary>The values that were proposed.</summary>
    public List<string> Proposed { get; } = [];

    public List<string> Decided => [.. Answers.Where(answer => answer.Value is not null).Select(answer => answer.Value!).Distinct()];

    /// <summary>Messages that went nowhere, because their sender or receiver had crashed, or the network was bad.</summary>
    public int Lost { get; private set; }

    /// <summary>Runs it to its end: trouble, then a healed network and one more proposal.</summary>
    public void Run()
    {
        int voters = 3 + (2 * _random.Next(2));
        for (int i = 1; i <= voters; i++)
        {
            _nodes.Add(new DecisionNode(_runtime, new NodeId($"node-{i}"), 100 + (ulong)i));
            Boot(_nodes[^1]);
        }

        Voter[] known = [.. _nodes.Select(node => new Voter(node.Id, _mutant == DecisionMutant.ForgetsStoreIds ? 0 : node.StoreId))];
        int proposals = 2 + _random.Next(2);
        for (int i = 0; i < proposals; i++)
            At(Between(0, 400), () => Propose(known));
        for (int i = _random.Next(7); i > 0; i--)
            At(Between(0, 2_000), Crash);
        if (_random.Next(3) == 0)
            At(Between(0, 2_000), Wipe);
        RunUntil(TimeSpan.FromSeconds(3));

        _isHealed = true;
        foreach (DecisionNode node in _nodes.Where(node => !node.IsUp))
            Boot(node);
        Propose(known);
        RunUntil(TimeSpan.FromSeconds(60));
    }

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => DateTimeOffset.UnixEpoch + _runtime.Now;

    RandomSource IVirtualWorld.RandomOf(Address actor) => _random;

    void IVirtualWorld.Send(VirtualProcess process, Address from, Address to, Message message)
    {
        if (to.Role == ActorRole.Store)
            ToStore(process, from, message);
        else if (to.Node == from.Node)
            At(Between(0, 1), () => Deliver(to, message));
        else
            Travel(to, message);
    }

    private void Propose(Voter[] voters)
    {
        DecisionNode node = _nodes[_random.Next(_nodes.Count)];
        string value = $"value-{Proposed.Count}";
        Proposed.Add(value);
        ulong number = 1_000 + (ulong)Proposed.Count;
        var replyTo = new Address(node.Id, ActorRole.Caller, number);
        var options = new ProposalOptions { Timeout = TimeSpan.FromSeconds(_isHealed ? 50 : 2) };
        byte[] bytes = System.Text.Encoding.ASCII.GetBytes(value);
        var proposal = new ProposalActor(options, Decision, AnyDecision.Rules, voters, (voters.Length / 2) + 1, bytes, replyTo);
        node.Process.Start(ActorRole.Request, number, proposal);
    }

    private static void Boot(DecisionNode node)
    {
        node.IsUp = true;
        node.Process.Start(ActorRole.Agreement, 0, new AcceptorActor(node.StoreId, AnyDecision.Rules));
    }

    // The process ends: its actors are gone, and so is what was on the way to its disk, or not.
    private void Crash()
    {
        DecisionNode node = _nodes[_random.Next(_nodes.Count)];
        if (_isHealed || !node.IsUp)
            return;
        node.IsUp = false;
        node.EndProcess();
        foreach (FactWriteRequest write in node.Staged)
        {
            if (_random.Next(2) == 0)
                break;
            node.Facts[write.Name] = write.Value;
        }

        node.Staged.Clear();
        At(Between(10, 800), () =>
        {
            if (!node.IsUp)
                Boot(node);
        });
    }

    private void Wipe()
    {
        DecisionNode node = _nodes[_random.Next(_nodes.Count)];
        if (_isHealed || !node.IsUp)
            return;
        node.EndProcess();
        node.Staged.Clear();
        node.Facts.Clear();
        node.StoreId += 1_000;
        Boot(node);
    }

    private void ToStore(VirtualProcess process, Address from, Message message)
    {
        DecisionNode node = NodeOf(from);
        switch (message)
        {
            case FactReadRequest read:
                Answer(() => new FactReadResponse(read.Ticket, node.Facts.GetValueOrDefault(read.Name)));
                break;
            case FactWriteRequest write when !_isHealed && _random.Next(40) == 0:
                // A store that is busy or fails.
                Answer(() => new FactWriteResponse(write.Ticket, IsDone: false));
                break;
            case FactWriteRequest write:
                node.Staged.Add(write);
                At(Between(1, 60), () =>
                {
                    if (!node.Staged.Remove(write))
                        return;
                    node.Facts[write.Name] = write.Value;
                    process.TryDeliver(from, new FactWriteResponse(write.Ticket, IsDone: true));
                });
                if (_mutant == DecisionMutant.AnswersBeforeDurable)
                    Answer(() => new FactWriteResponse(write.Ticket, IsDone: true));
                break;
        }

        void Answer(Func<Message> answer) => At(TimeSpan.Zero, () => process.TryDeliver(from, answer()));
    }

    private void Travel(Address to, Message message)
    {
        if (!_isHealed && _random.Next(5) == 0)
        {
            Lost++;
            return;
        }

        int copies = _random.Next(10) == 0 ? 2 : 1;
        for (; copies > 0; copies--)
            At(_random.Next(10) == 0 && !_isHealed ? Between(100, 1_500) : Between(1, 30), () => Deliver(to, message));
    }

    private void Deliver(Address to, Message message)
    {
        if (to.Role == ActorRole.Caller)
            Answer(to.Number, message);
        else if (!NodeOf(to).Process.TryDeliver(to, Seen(message)))
            Lost++;
    }

    private void Answer(ulong proposal, Message message)
    {
        Answers.Where(answer => answer.Proposal == proposal).ShouldBeEmpty($"seed {_seed}: a proposal answers once");
        Answers.Add(message switch
        {
            AgreementDecided decided => (proposal, System.Text.Encoding.ASCII.GetString(decided.Value.Span), ""),
            AgreementUndecided undecided => (proposal, null, undecided.Reason.Text),
            _ => throw new InvalidOperationException($"A proposal answers nothing like {message}."),
        });
    }

    private Message Seen(Message message) => _mutant == DecisionMutant.IgnoresAccepted && message is AgreementPromised promised
        ? promised with { AcceptedAt = Ballot.None, AcceptedValue = default }
        : message;

    private DecisionNode NodeOf(Address address) => _nodes.Find(node => node.Id == address.Node)!;

    private void RunUntil(TimeSpan until) => _runtime.Advance(until - _runtime.Now);

    private void At(TimeSpan delay, Action work) => _runtime.After(delay, work);

    private TimeSpan Between(int fromMillis, int toMillis) => TimeSpan.FromMicroseconds((fromMillis * 1_000) + _random.Next(((toMillis - fromMillis) * 1_000) + 1));
}

/// <summary>One node: its disk, and whether its process runs.</summary>
internal sealed class DecisionNode(VirtualRuntime runtime, NodeId id, ulong storeId)
{
    public NodeId Id => id;

    public ulong StoreId { get; set; } = storeId;

    public bool IsUp { get; set; }

    /// <summary>The present process. A proposal may be made in it before its acceptor runs.</summary>
    public VirtualProcess Process { get; private set; } = new(runtime, id);

    /// <summary>What is durable.</summary>
    public Dictionary<string, ReadOnlyMemory<byte>> Facts { get; } = new(StringComparer.Ordinal);

    /// <summary>On the way to the disk.</summary>
    public List<FactWriteRequest> Staged { get; } = [];

    /// <summary>Ends the process with all its actors; the next one begins empty.</summary>
    public void EndProcess()
    {
        Process.End();
        Process = new VirtualProcess(runtime, id);
    }
}
