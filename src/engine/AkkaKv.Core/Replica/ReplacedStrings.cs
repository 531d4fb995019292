using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The long strings that plain writes have replaced on one event loop, until their leaders have seen those writes.</summary>
/// <remarks>
/// An entry has only the edit of a long string. Without its base, the loss of one node could lose an acknowledged edit:
/// 1. A plain write replaces the string on the followers.
/// 2. The leader has not seen that write, commits an edit, and replies.
/// 3. The leader is lost before a follower has fetched the result.
/// </remarks>
internal sealed class ReplacedStrings(int aboveBytes)
{
    // A string stays for about one round trip, unless its plain write had no majority. The newest one may pass the bytes.
    private const int CountMax = 64;
    private const long BytesMax = 32 << 20;

    private readonly int _aboveBytes = aboveBytes;

    // The oldest comes first.
    private readonly List<(StoreKey Key, SiblingSet Set, int Bytes)> _kept = [];

    public static ReplacedStrings Of(IActorContext context) => context.Shared.Find<ReplacedStrings>()
        ?? context.Shared.Add(new ReplacedStrings(PageStore.Of(context).Options.Shape.InlineBytesMax));

    /// <summary>True when a plain write must read the object that it replaces.</summary>
    public static bool MayKeep(IActorContext context, StoreKey key) =>
        TakesEdits(key) && context.Store.ObjectBytesOf(key) > Of(context)._aboveBytes;

    /// <summary>Keeps the string of a version, if a plain write has removed it from a later set.</summary>
    public static void Note(IActorContext context, StoreKey key, SiblingSet version, SiblingSet later)
    {
        if (version.StoredPlain is [var only] && TakesEdits(key) && Of(context) is var own && only.Content.Payload.Length > own._aboveBytes
            && later.PlainWith(only.Dot) is null && HasUnseenPlainWrite(later, version))
            own.Keep(key, version, only.Content.Payload.Length);
    }

    /// <summary>Follows each entry that a replica merges with what it holds.</summary>
    public static void OnLogged(IActorContext context, StoreKey key, SiblingSet logged, SiblingSet held)
    {
        if (context.Shared.Find<ReplacedStrings>() is { _kept.Count: > 0 } own && !HasUnseenPlainWrite(held, logged))
            own.Forget(key);

        // The plain write has read this version elsewhere, and has overtaken its entry.
        if (held.Seen.Covers(logged.Seen))
            Note(context, key, logged, held);
    }

    /// <returns>The result of an edit; null unless its base is here.</returns>
    public SiblingSet? Restore(StoreKey key, ObjectHead edit)
    {
        foreach ((StoreKey kept, SiblingSet set, _) in _kept)
        {
            if (kept.Equals(key) && KeptPayload.Restore(edit, set) is { } edited)
                return edited;
        }

        return null;
    }

    private static bool TakesEdits(StoreKey key) => RedisDatabases.TakesCommands(key.BucketBytes);

    private static bool HasUnseenPlainWrite(SiblingSet set, SiblingSet by)
    {
        foreach (Dot newest in set.Seen.Newest)
        {
            if (newest.Writer != OrderBallot.Writer && by.Seen.CounterOf(newest.Writer) < newest.Counter)
                return true;
        }

        return false;
    }

    private void Forget(StoreKey key) => _kept.RemoveAll(one => one.Key.Equals(key));

    // The key may be a view of a message.
    private void Keep(StoreKey key, SiblingSet set, int bytes)
    {
        _kept.Add((StoreKey.OfStored(key.Bytes.ToArray()), set, bytes));
        while (_kept.Count > CountMax || (_kept.Count > 1 && _kept.Sum(static one => (long)one.Bytes) > BytesMax))
            _kept.RemoveAt(0);
    }
}
