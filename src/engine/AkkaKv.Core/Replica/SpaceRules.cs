using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Decides which writes a full store refuses. It looks only at the records, so all protocols and repairs agree.</summary>
internal static class SpaceRules
{
    /// <param name="examinesEntries">As in <see cref="Growth"/>.</param>
    /// <remarks>
    /// A tombstone may be larger than a small value, but it is reaped later. A delete keeps the siblings that its client has not seen.
    /// An operator who frees space must be able to log in. A transaction is refused by its intent, and never after its commit.
    /// </remarks>
    public static bool NeedsSpace(StoreKey key, SiblingSet before, SiblingSet after, bool examinesEntries = true)
    {
        if (key.IsSystem)
            return false;
        ReadOnlyMemory<byte> earlier = RegisterState.IntentOf(key, before);
        if (RegisterState.IntentOf(key, after) is { IsEmpty: false } intent)
            return Intent.NeedsSpace(intent) && !intent.Span.SequenceEqual(earlier.Span);
        return earlier.IsEmpty && (key.IsStrong
            ? after.AddsValueTo(before.Seen) && (AddsListedKey(before, after) || AddsEntry(before.Entries, after.Entries, examinesEntries))
            : Growth.AddsData(before, after, examinesEntries));
    }

    // Each accept has a new ballot, also that of a read, a delete, or the renewal of a lease.
    private static bool AddsListedKey(SiblingSet before, SiblingSet after)
    {
        if (RegisterCodec.Decode(RegisterState.Of(before).Value) is not { } old
            || RegisterCodec.Decode(RegisterState.Of(after).Value) is not { } next || next.Bytes > old.Bytes)
            return true;

        // A client may have to record what it is about to delete, as a journal does.
        if (next.Bytes < old.Bytes)
            return false;
        long newest = old.Keys.Aggregate(0L, static (max, key) => Math.Max(max, key.Version));
        return next.Keys.Any(key =>
            key.Version > newest && !(old.KeyOf(key.Name) is { } earlier && Growth.DifferOnlyInExpiry(earlier.Value, key.Value)));
    }

    private static bool AddsEntry(EntryTree before, EntryTree after, bool examines) =>
        after.Bytes >= before.Bytes && after.Digest != before.Digest && (!examines || Growth.AddsData(before, after));
}
