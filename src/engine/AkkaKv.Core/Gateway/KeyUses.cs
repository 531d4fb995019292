using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>The <see cref="KeyUses"/> of the receiver's event loop have their first key.</summary>
internal sealed record UsesNoted : Message;

/// <summary>The keys of caches that the clients of one event loop have used, until they are reported. See ADR 175.</summary>
/// <remarks>Only the entry of a request knows whether it is a use. A replica also sees repairs, and misses some reads.</remarks>
internal sealed class KeyUses
{
    // It bounds a message. The uses beyond it are not reported, which may cost a miss.
    private const int BytesMax = 256 << 10;

    private readonly HashSet<StoreKey> _known = [];
    private readonly List<StoreKey> _keys = [];
    private int _bytes;

    /// <summary>Set by the actor that evicts; null while no bucket evicts.</summary>
    public BucketCatalog? Buckets { get; set; }

    public static KeyUses Of(IActorContext context) => context.Shared.Find<KeyUses>() ?? context.Shared.Add(new KeyUses());

    /// <summary>An overwrite needs no report, because each owner stores it.</summary>
    public static bool IsUse(CommandOperation command, RequestOptions options) =>
        GenericCommands.IsUse(command.Request, options.WithoutUse) && !command.Overwrites;

    public void Note(IActorContext context, StoreKey key, CommandOperation command, RequestOptions options)
    {
        if (Buckets is not null && IsUse(command, options))
            Note(context, key);
    }

    public void Note(IActorContext context, IReadOnlyList<EntryKey> keys)
    {
        for (int at = 0; Buckets is not null && at < keys.Count; at++)
        {
            if (StoreKey.CanBe(keys[at].Bucket, keys[at].Name.Span))
                Note(context, StoreKey.Of(keys[at].Bucket, keys[at].Name.Span));
        }
    }

    /// <param name="context">That of an actor whose number is its event loop.</param>
    public void Note(IActorContext context, StoreKey key)
    {
        if (Buckets?.Current(key) is not { } stored || _bytes >= BytesMax || !context.Store.Eviction!.Tracks(stored.Span)
            || !_known.Add(stored))
            return;
        _keys.Add(stored);
        _bytes += stored.Bytes.Length;
        if (_keys.Count == 1)
            context.Send(context.Self with { Role = ActorRole.Eviction }, new UsesNoted());
    }

    /// <returns>Each key once, in the order of the first uses.</returns>
    public StoreKey[] Take()
    {
        StoreKey[] taken = [.. _keys];
        _keys.Clear();
        _known.Clear();
        _bytes = 0;
        return taken;
    }
}
