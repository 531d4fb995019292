using System.Buffers;
using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Services;
using AkkaKv.Storage.Disk;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Testing;

/// <summary>One node of a <see cref="TestStore"/>.</summary>
public sealed class TestNode
{
    private readonly KvNodePlan _plan;
    private readonly ConcurrentDictionary<NodeId, KvNode> _links = new();
    private readonly NodeLifecycle _lifecycle;
    private volatile KvNode _current;
    private long _sentMessages;
    private long _sentBytes;

    internal TestNode(KvNodePlan plan, TimeSpan deadline)
    {
        _plan = plan with { Runtime = plan.Runtime with { Transport = Send } };
        _current = Open();
        _lifecycle = NodeLifecycle.Of(_current);
        Client = InProcessNode.ClientOf(_lifecycle, deadline);
    }

    /// <summary><c>node-1</c>, <c>node-2</c> and so on.</summary>
    public string Name => _current.Self.Name;

    /// <summary>Null without <see cref="TestStoreOptions.Datacenters"/>.</summary>
    public string? Datacenter => _plan.Node.Actors.Topology.Members.First(member => member.Node == _current.Self).Datacenter;

    /// <summary>A client that uses only this node, also after a restart.</summary>
    public IAkkaKvClient Client { get; }

    /// <summary>The node until its next stop, for diagnostics or for a gateway actor. Its calls do not wait.</summary>
    public IAkkaKvNode Api => _current;

    /// <summary>False after a stop.</summary>
    public bool IsRunning => !_current.Stopped.IsCompleted;

    internal KvNode Current => _current;

    /// <summary>The files of its store. Null with <c>Store:Kind=memory</c>.</summary>
    internal IStoreDisk? Disk => _plan.Node.Disk;

    /// <summary>Nodes with the same number reach each other.</summary>
    internal int Side { get; set; }

    internal int Links => _links.Count;

    /// <summary>All that the node has sent to its peers.</summary>
    internal (long Messages, long Bytes) Sent => (Interlocked.Read(ref _sentMessages), Interlocked.Read(ref _sentBytes));

    internal void Reopen() => _lifecycle.Open(_current = Open());

    /// <returns>Whether the link has changed.</returns>
    internal bool SetLink(KvNode peer, bool isOpen) => isOpen ? _links.TryAdd(peer.Self, peer) : _links.TryRemove(peer.Self, out _);

    internal async Task<bool> KnowsLinksAsync() => (await _current.MembersAsync()).ValueOrDefault is { Count: > 0 } members
        && members.All(member => member.Reachable == (member.Self || _links.ContainsKey(new NodeId(member.Name))));

    private KvNode Open() => KvNode.Open(_plan, _plan.Node.Store.Time);

    // Through the codec, so that nodes share no objects and receive exactly what a connection would carry.
    private void Send(Address to, Message message)
    {
        if (!_links.TryGetValue(to.Node, out KvNode? peer))
            return;
        var bytes = new ArrayBufferWriter<byte>();
        WireCodec.Instance.Encode(_current.Self, to.Role, to.Number, message, bytes);
        Interlocked.Increment(ref _sentMessages);
        Interlocked.Add(ref _sentBytes, bytes.WrittenCount);
        if (WireCodec.Instance.TryDecode(_current.Self, bytes.WrittenSpan, out Received received)
            && WireCodec.Instance.RefusalOf(received, peer.Partitions) is null)
            peer.Host.Receive(received);
    }
}
