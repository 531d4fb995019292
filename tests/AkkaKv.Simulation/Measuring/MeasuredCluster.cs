using System.Buffers;
using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;

namespace AkkaKv.Simulation.Measuring;

/// <summary>
/// The real replicas, anti-entropy, codec and stores, and nothing else: no delay, no fault, no client. Counts the messages
/// between the nodes and their bytes. The same numbers on every machine.
/// </summary>
internal sealed class MeasuredCluster : IVirtualWorld
{
    private readonly VirtualRuntime _runtime;
    private readonly RandomSource _random;
    private readonly ArrayBufferWriter<byte> _buffer = new();
    private readonly RepairMeasurement _what;
    private readonly MeasuredNode[] _nodes;
    private readonly List<StoreKey> _keys = [];
    private readonly long[] _bytes = new long[3];
    private long _messages;
    private long _dataBytes;
    private long _missingBytes;
    private RepairInfo? _progress;

    private MeasuredCluster(RepairMeasurement what)
    {
        _what = what;
        _random = new RandomSource(what.Seed);
        _runtime = new VirtualRuntime(this);
        TreeShape shape = TreeShape.Of(what.Partitions, new TreeOptions().Leaves);
        NodeId[] ids = [.. Enumerable.Range(1, what.Nodes).Select(number => new NodeId($"node-{number}"))];
        var options = new AntiEntropyOptions { Interval = TimeSpan.FromDays(365) };
        _nodes = Array.ConvertAll(ids, id => new MeasuredNode(new VirtualProcess(_runtime, id), Send, shape, options));
        RingMember[] members = Array.ConvertAll(ids, id => new RingMember(id));
        var ring = new RingChanged(RingSnapshot.Of(new RingTopology(1, what.Partitions, what.Nodes, members)));
        var reachable = new ReachabilityChanged(new ReachabilitySnapshot(1, new HashSet<NodeId>(ids)));
        Load();
        foreach (MeasuredNode node in _nodes)
        {
            node.Start();
            Send(default, ActorOf(node), ring);
            for (int partition = 0; partition < what.Partitions; partition++)
                Send(default, new Address(node.Id, ActorRole.Replica, (ulong)partition), ring);
            Send(default, ActorOf(node), reachable);
        }
    }

    private long[] Counted { get; } = new long[Enum.GetValues<Counter>().Length];

    public static RepairCost Measure(RepairMeasurement what) => new MeasuredCluster(what).Run();

    DateTimeOffset IVirtualWorld.WallOf(NodeId node) => DateTimeOffset.UnixEpoch + _runtime.Now;

    RandomSource IVirtualWorld.RandomOf(Address actor) => _random;

    void IVirtualWorld.Send(VirtualProcess process, Address from, Address to, Message message) => Send(from, to, message);

    void IVirtualWorld.Count(Counter counter, long amount) => Counted[(int)counter] += amount;

    private void Send(Address from, Address to, Message message)
    {
        if (from.Node != to.Node && from != default)
            Weigh(from.Node, to, message);
        if (to.Role != ActorRole.Caller)
            _runtime.Soon(() => NodeOf(to.Node)?.Deliver(to, message));
        else if (message is RepairStatusResponse told)
            _progress = told.Repair;
    }

    private RepairCost Run()
    {
        TimeSpan began = _runtime.Now;
        Repair();
        TimeSpan took = _runtime.Now - began;
        long[] first = [.. _bytes];
        long messages = _messages;
        Repair();
        return new RepairCost(
            _dataBytes,
            _missingBytes,
            Counted[(int)Counter.ExchangeBytesMoved],
            Counted[(int)Counter.ExchangeKeysMoved],
            first[0],
            first[1],
            first[2],
            messages,
            took,
            _bytes.Sum() - first.Sum(),
            Agree());
    }

    // After a lost disk every node compares with the one that came back. A small difference is found by one of them.
    private void Repair()
    {
        foreach (MeasuredNode node in _what.LostDisk ? _nodes : _nodes[..1])
            Send(default, ActorOf(node), new RepairStartRequest(CallerOf(node)));
        foreach (MeasuredNode node in _what.LostDisk ? _nodes : _nodes[..1])
        {
            do
            {
                Step();
                Send(default, ActorOf(node), new RepairStatusRequest(CallerOf(node)));
                Drain();
            }
            while (_progress!.FinishedAt is null);
        }
    }

    private void Step()
    {
        Drain();
        _runtime.TryRunNext();
        Drain();
    }

    private void Drain()
    {
        while (_runtime.HasReady)
        {
            _runtime.Run();
            foreach (MeasuredNode node in _nodes)
                node.EndTurn();
        }
    }

    private void Load()
    {
        var older = new HashSet<int>();
        while (!_what.LostDisk && older.Count < _what.Differing)
            older.Add(_random.Next(_what.Keys));
        var payload = new byte[_what.ValueBytes];
        for (int i = 0; i < _what.Keys; i++)
        {
            string name = string.Create(CultureInfo.InvariantCulture, $"user-{i:00000000}");
            StoreKey key = StoreKey.Of("default", Encoding.ASCII.GetBytes(name));
            _keys.Add(key);
            var content = new ValueContent(payload, null, 1_700_000_000_000);
            SiblingSet old = SiblingSet.Empty.Put(VersionVector.Empty, new Dot(11_111_111_111, (ulong)i + 1), content);
            SiblingSet set = older.Contains(i) ? old.Put(old.Seen, new Dot(22_222_222_222, (ulong)i + 1), content) : old;
            ReadOnlyMemory<byte> encoded = SiblingSetCodec.Encode(set).ToArray();
            _dataBytes += key.Bytes.Length + encoded.Length;
            _missingBytes += _what.LostDisk || older.Contains(i) ? encoded.Length : 0;
            for (int node = 0; node < _nodes.Length; node++)
            {
                if (node > 0 || !_what.LostDisk)
                    _nodes[node].Load(key, node == 0 && older.Contains(i) ? SiblingSetCodec.Encode(old).ToArray() : encoded);
            }
        }

        foreach (MeasuredNode node in _nodes)
            node.EndLoading();
    }

    private bool Agree() =>
        _keys.TrueForAll(key => Array.TrueForAll(_nodes, node => node.Look(key).Span.SequenceEqual(_nodes[^1].Look(key).Span)));

    private void Weigh(NodeId from, Address to, Message message)
    {
        _buffer.ResetWrittenCount();
        WireCodec.Instance.Encode(from, to.Role, to.Number, message, _buffer);
        int kind = message switch
        {
            TreeNodesRequest or TreeNodesResponse or TreeKeysEnd => 0,
            TreeKeysRequest or TreeKeysResponse => 1,
            _ => 2,
        };
        _bytes[kind] += _buffer.WrittenCount + FrameCodec.HeaderBytes;
        _messages++;
    }

    private MeasuredNode? NodeOf(NodeId id) => Array.Find(_nodes, node => node.Id == id);

    private static Address ActorOf(MeasuredNode node) => new(node.Id, ActorRole.AntiEntropy, 0);

    private static Address CallerOf(MeasuredNode node) => new(node.Id, ActorRole.Caller, 1);
}
