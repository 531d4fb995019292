using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>A cluster that has just started, and whose clients keep sending transactions. Each hop and each write takes time.</summary>
internal sealed class LoadedCluster
{
    private readonly TestWorld _world;
    private readonly TestPrograms _programs;
    private readonly RandomSource _random;
    private readonly TimeSpan _hop;
    private readonly List<Client> _clients = [];
    private readonly PriorityQueue<(Address From, Address To, Message Message), (TimeSpan Due, int Number)> _underWay = new();
    private readonly Dictionary<(NodeId, NodeId), TimeSpan> _lastDue = [];
    private readonly HashSet<Message> _arrived = new(ReferenceEqualityComparer.Instance);
    private NodeId? _down;
    private int _sent;

    /// <param name="hop">The mean delay of a message between two nodes, and of a write.</param>
    public LoadedCluster(int nodes, TimeSpan hop, ulong seed)
    {
        _world = new TestWorld(nodes, votes: true, isFounded: true);
        (_programs, _random, _hop) = (new TestPrograms(_world), new RandomSource(seed), hop);
        Func<Address, Address, Message, bool> ofPrograms = _world.Loses;
        _world.Loses = (from, to, message) => Intercept(from, to, message) || ofPrograms(from, to, message);
    }

    public NodeId[] Nodes => _world.Nodes;

    /// <summary>The longest wait of a transaction so far, with all its attempts.</summary>
    public TimeSpan LongestWait { get; private set; }

    /// <summary>The highest term so far.</summary>
    public ulong Term { get; private set; }

    public List<string> Replies { get; } = [];

    public void AddClient(NodeId node) => _clients.Add(new Client(node));

    public void Run(TimeSpan time)
    {
        for (TimeSpan end = _world.Now + time; _world.Now < end; _world.Advance(_hop / 4))
        {
            while (_underWay.TryPeek(out var next, out var order) && order.Due <= _world.Now)
            {
                _arrived.Add(_underWay.Dequeue().Message);
                _world.Enqueue(next.From, next.To, next.Message);
            }

            _clients.ForEach(Serve);
            _world.Run();
            Term = _world.Trace.Select(sent => sent.Message).OfType<LeaderChanged>().Select(one => one.Term).Append(Term).Max();
            _world.Trace.Clear();
        }
    }

    /// <summary>As the host does it: the node stops when it has been idle five times in a row, or after a second.</summary>
    public void StopPolitely(NodeId node)
    {
        Address[] actors = [new(node, ActorRole.Gateway, 0), new(node, ActorRole.Origin, 0), new(node, ActorRole.Groups, 0)];
        for (int asked = 0, idle = 0; asked < 50 && idle < 5; asked++)
        {
            ulong[] calls = Array.ConvertAll(actors, actor => _world.Ask(actor, static to => new GatewayDrainRequest(to)));
            idle = Array.TrueForAll(calls, call => _world.Reply<GatewayDrainResponse>(call) is { UnderWay: 0 }) ? idle + 1 : 0;
            Run(TimeSpan.FromMilliseconds(20));
        }

        _down = node;
        foreach (NodeId other in Nodes.Where(other => other != node))
            _world.Disconnect(node, other);
    }

    public void StartAgain(NodeId node)
    {
        _world.Restart(node);
        _programs.Serve(node);
        _down = null;
        foreach (NodeId other in Nodes.Where(other => other != node))
            _world.Connect(node, other);
    }

    private void Serve(Client client)
    {
        if (client.Script is not null && _world.Now - client.SentAt > LongestWait)
            LongestWait = _world.Now - client.SentAt;
        if (client.IsWaiting)
            return;
        bool isRepeated = client.Script is not null;
        client.Script ??= string.Join(';', Enumerable.Range(0, 3).Select(_ => $"incr key{_random.Next(200)}"));
        (client.SentAt, client.IsWaiting) = (isRepeated ? client.SentAt : _world.Now, true);
        _programs.Attempt(client.Node, client.Script, isRepeated, reply =>
        {
            (client.IsWaiting, client.Script) = (false, reply is null ? client.Script : null);
            if (reply is not null)
                Replies.Add(reply);
        });
    }

    // Each link and each disk keeps its order.
    private bool Intercept(Address from, Address to, Message message)
    {
        bool hasArrived = _arrived.Remove(message);
        if (from.Node == _down != (to.Node == _down))
            return true;
        if (hasArrived || (from.Node == to.Node && to.Role != ActorRole.Store))
            return false;
        TimeSpan due = _world.Now + (2 * _hop * _random.NextDouble());
        _lastDue[(from.Node, to.Node)] = due = _lastDue.TryGetValue((from.Node, to.Node), out TimeSpan last) && last > due ? last : due;
        _underWay.Enqueue((from, to, message with { }), (due, _sent++));
        return true;
    }

    private sealed class Client(NodeId node)
    {
        public NodeId Node => node;

        public TimeSpan SentAt { get; set; }

        /// <summary>Null between two transactions.</summary>
        public string? Script { get; set; }

        public bool IsWaiting { get; set; }
    }
}
