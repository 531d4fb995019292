using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The subscriptions of all reachable nodes.</summary>
internal sealed class ClusterChannels
{
    private const string ListCall = "topics.list";
    private const string CountCall = "topics.count";
    private const string ReceiversCall = "topics.receivers";
    private const string ShardCall = "shard.publish";

    // Each message has three parts: the kind of its channel, that channel, and its body.
    private const string BatchCall = "publish.all";

    private readonly PeerNodes _peers;
    private readonly bool _isCluster;

    /// <param name="isCluster">Clients of Redis Cluster ask every node and add the counts, so each node reports only its own.</param>
    public ClusterChannels(PeerNodes peers, Subscriptions own, bool isCluster)
    {
        (_peers, _isCluster, Committed) = (peers, isCluster, new CommittedMessages(peers, own));
        peers.Serve(ListCall, 2, call => own.NamesOf(KindOf(call)).Where(name => call.Count == 2 || Glob.Matches(call[2], name)));
        peers.Serve(CountCall, 2, call => call.Parts.Skip(2).Select(name => Request.Digits(own.CountOf(new Topic(name, KindOf(call))))));
        peers.Serve(ReceiversCall, 3, call => [Request.Digits(own.CountReceivers(new Topic(call[2], KindOf(call))))]);
        peers.Serve(ShardCall, 3, call => [Request.Digits(own.Deliver(TopicKind.Shard, call[1], call[2]))]);
        peers.Serve(BatchCall, 4, call => DeliverAll(own, call));
    }

    public CommittedMessages Committed { get; }

    /// <param name="pattern">Null for all.</param>
    public async Task<IEnumerable<byte[]>> ListAsync(TopicKind kind, byte[]? pattern)
    {
        Glob.RequireLength(pattern ?? []);
        byte[][][] lists = await AskAsync(ListCall, kind, pattern is null ? [] : [pattern]);
        return lists.SelectMany(static names => names).Distinct(BytesComparer.Instance).Order(BytesComparer.Instance);
    }

    /// <returns>The number of subscribers of each channel.</returns>
    public async Task<IEnumerable<long>> CountAsync(TopicKind kind, byte[][] channels)
    {
        byte[][][] counts = await AskAsync(CountCall, kind, channels);
        return channels.Select((_, index) => SumAt(index, counts));
    }

    /// <summary>Any node takes the subscribers of any slot, so a sharded channel only has names of its own.</summary>
    public async Task<long> PublishToShardAsync(byte[] channel, byte[] message) =>
        SumAt(0, await _peers.AskAllAsync(Request.Of(ShardCall, channel, message)));

    /// <summary>Publishes messages in their order, with one call to each node.</summary>
    /// <returns>The number of receivers of each.</returns>
    public async Task<long[]> PublishAllAsync((Topic Channel, byte[] Body)[] messages)
    {
        var parts = new List<byte[]>(3 * messages.Length);
        foreach ((Topic channel, byte[] body) in messages)
            parts.AddRange(Request.Digits((int)channel.Kind), channel.Name, body);
        byte[][][] counts = await _peers.AskAllAsync(Request.Of(BatchCall, [.. parts]));
        return [.. messages.Select((_, index) => SumAt(index, counts))];
    }

    /// <inheritdoc cref="Subscriptions.CountReceivers"/>
    public async Task<long> CountReceiversAsync(Topic channel) =>
        SumAt(0, await _peers.AskAllAsync(Request.Of(ReceiversCall, Request.Digits((int)channel.Kind), channel.Name)));

    private static IEnumerable<byte[]> DeliverAll(Subscriptions own, Request call)
    {
        for (int at = 1; at + 2 < call.Count; at += 3)
            yield return Request.Digits(own.Deliver((TopicKind)call.Integer(at), call[at + 1], call[at + 2]));
    }

    private static TopicKind KindOf(Request call) => (TopicKind)call.Integer(1);

    private static long SumAt(int index, byte[][][] replies) =>
        replies.Where(numbers => index < numbers.Length).Sum(numbers => new Request(numbers[index]).Integer(0));

    private Task<byte[][][]> AskAsync(string name, TopicKind kind, byte[][] arguments) =>
        _peers.AskAllAsync(Request.Of(name, [Request.Digits((int)kind), .. arguments]), onlySelf: _isCluster);
}
