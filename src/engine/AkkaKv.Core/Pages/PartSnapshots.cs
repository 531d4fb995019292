using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A leader on another event loop has begun a snapshot, whose pages only the key's replica can keep.</summary>
/// <param name="Entries">The roots of a saved tree, and the edit that leads from there to the snapshot.</param>
internal sealed record SnapshotBegun(StoreKey Key, ulong Id, ReadOnlyMemory<byte> Entries) : Message;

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
        NameOf(context, PageStore.Of(context).Snapshots.Begin(context, key, set, nowMillis));

    /// <summary>The same for entries of another loop's key. They travel as bytes, because a tree reads through its loop's cache.</summary>
    public static string BeginAt(IActorContext context, Address replica, StoreKey key, EntryTree entries)
    {
        (EntryTree saved, ulong id) = ((entries.Source as PageSource)?.Opened ?? EntryTree.Empty, Snapshots.DrawId(context));
        var output = new ByteWriter(256);
        ChangeList.WriteRoots(ref output, saved);
        TreeEdit.Between(saved, entries).Write(ref output);
        context.Send(replica, new SnapshotBegun(key, id, output.Written));
        return NameOf(context, id);
    }

    /// <summary>If a page cannot be read, the snapshot's reader learns that it is gone.</summary>
    public static void OnBegun(IActorContext context, SnapshotBegun begun)
    {
        (var pages, var input) = (PageStore.Of(context), new ByteReader(begun.Entries));
        try
        {
            EntryTree saved = ChangeList.ReadRoots(ref input, pages.SourceOf(begun.Key));
            EntryTree entries = TreeEdit.Decode(begun.Entries[^input.Left..])?.ApplyTo(saved) ?? saved;
            pages.Snapshots.Begin(context, begun.Key, new SiblingSet(VersionVector.Empty, [], entries), id: begun.Id);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
        }
    }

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

    private static string NameOf(IActorContext context, ulong id) => $"{id:x16}{context.Self.Node.Name}";
}
