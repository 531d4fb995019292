using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Histories;

/// <summary>Collects the next existing keys for a watch from the start, in the order of their hashes.</summary>
/// <remarks>The marks of the logs are older than the listing, so a change that it misses is named later.</remarks>
internal sealed class KeyListing(WatchedKeys watched, ulong from, int keysMax)
{
    private readonly List<StoreKey> _keys = [];
    private ulong? _next = from;

    public IReadOnlyList<StoreKey> Keys => _keys;

    public bool IsComplete => _next is null || _keys.Count >= keysMax;

    public void Ask(IActorContext context)
    {
        var query = new IndexQuery(IndexView.ByHash, Math.Min(keysMax, KeyQuery.LimitMax));

        // A register does not have the name of its keys.
        if (!StrongNames.IsStrong(watched.Bucket))
            query = query with { From = watched.Prefix, Before = EndOf(watched.Prefix.Span) };
        var scan = new GatewayScanRequest(watched.Bucket, _next!.Value, context.Self) { Query = query, NeedsMajority = true };
        context.Send(new Address(context.Self.Node, ActorRole.Gateway, 0), scan);
    }

    public void Take(Listing part)
    {
        _keys.AddRange(part.Keys.Select(static one => one.Key).Where(key => watched.MayBeIn(key.Span)));
        _next = part.NextHash;
    }

    /// <returns>The hash of the first key that is not delivered; null at the end.</returns>
    public ulong? Advance(Predicate<StoreKey> isDelivered) => _keys.Find(key => !isDelivered(key))?.Hash ?? _next;

    private static byte[] EndOf(ReadOnlySpan<byte> prefix) =>
        prefix.TrimEnd(byte.MaxValue) is [.. var start, var last] ? [.. start, (byte)(last + 1)] : [];
}
