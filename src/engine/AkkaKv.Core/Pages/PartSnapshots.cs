using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Reads parts of one version of a value. A snapshot is named by its id in 16 hexadecimal digits, and its node.</summary>
internal static class PartSnapshots
{
    private const int IdChars = 16;

    public static NodeId NodeOf(string snapshot) => new(snapshot[Math.Min(IdChars, snapshot.Length)..]);

    /// <summary>Reads a part, and keeps the set if the query asks for that and more is to come.</summary>
    public static KvResult<ValuePart> Read(IActorContext context, StoreKey key, SiblingSet set, PartQuery query, long nowMillis)
    {
        KvResult<ValuePart> read = PartReader.Read(set, query, nowMillis);
        if (!query.BeginsSnapshot || read.ValueOrDefault is not { IsComplete: false } part)
            return read;
        return part with { Snapshot = Begin(context, key, set, nowMillis) };
    }

    /// <returns>The name of the new snapshot.</returns>
    public static string Begin(IActorContext context, StoreKey key, SiblingSet set, long nowMillis) =>
        $"{PageStore.Of(context).Snapshots.Begin(context, key, set, nowMillis):x16}{context.Self.Node.Name}";

    /// <returns>Null when the query's snapshot is gone.</returns>
    public static Snapshot? Find(IActorContext context, StoreKey key, PartQuery query) => query.Snapshot is { Length: > IdChars } name
        && ulong.TryParse(name.AsSpan(0, IdChars), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id)
            ? PageStore.Of(context).Snapshots.Use(context, key, id)
            : null;

    public static KvResult<ValuePart> ReadKept(IActorContext context, StoreKey key, PartQuery query)
    {
        if (Find(context, key, query) is not { } kept)
            return PartErrors.SnapshotGone();
        KvResult<ValuePart> read = PartReader.Read(kept.Set, query, kept.NowMillis);
        return read.ValueOrDefault is { } part ? part with { Snapshot = query.Snapshot } : read;
    }
}
