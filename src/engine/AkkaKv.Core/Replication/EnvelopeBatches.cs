using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Replication;

/// <summary>Collects the messages of one pass, so that each peer usually gets one.</summary>
internal sealed class EnvelopeBatches
{
    // A larger message would travel as bulk, and the heartbeats in it would wait behind large values.
    private const long BytesMax = 48 << 10;
    private const long EnvelopeBytes = 64;

    private readonly Dictionary<NodeId, Batch> _byPeer = [];

    // The batches that were used in this pass.
    private readonly List<Batch> _used = [];

    public void Add(IActorContext context, NodeId peer, in RaftEnvelope envelope)
    {
        if (!_byPeer.TryGetValue(peer, out Batch? batch))
            _byPeer.Add(peer, batch = new Batch(peer));
        long bytes = EnvelopeBytes + (envelope.Message is AppendRequest append ? LogEntry.BytesOf(append.Entries) : 0);
        if (batch.Envelopes.Count == 0)
            _used.Add(batch);
        else if (batch.Bytes + bytes > BytesMax)
            Send(context, batch);
        batch.Envelopes.Add(envelope);
        batch.Bytes += bytes;
    }

    public void Flush(IActorContext context)
    {
        foreach (Batch batch in _used)
            Send(context, batch);
        _used.Clear();
    }

    private static void Send(IActorContext context, Batch batch)
    {
        context.Send(new Address(batch.Peer, ActorRole.Groups, 0), new RaftEnvelopes(context.Self.Node, [.. batch.Envelopes]));
        batch.Envelopes.Clear();
        batch.Bytes = 0;
    }

    private sealed class Batch(NodeId peer)
    {
        public NodeId Peer => peer;

        public List<RaftEnvelope> Envelopes { get; } = [];

        public long Bytes { get; set; }
    }
}
