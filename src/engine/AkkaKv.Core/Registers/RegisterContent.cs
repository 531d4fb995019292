using System.Collections.Immutable;
using AkkaKv.Api;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>The value on which the owners of a register agree: one key, or all keys and locks with one tag.</summary>
/// <param name="Keys">Those that are not in the tree.</param>
/// <param name="Ids">The newest ones; the oldest comes first. The tree may have earlier ones.</param>
/// <param name="Marks">The latest attempt of each node that has led to this value. The newest comes last.</param>
public sealed record RegisterContent(
    ImmutableArray<KeyEntry> Keys, ImmutableArray<LockEntry> Locks, ImmutableArray<RecordedId> Ids, ImmutableArray<AttemptMark> Marks)
{
    /// <summary>The listed keys and the locks of one register. Each write stores and sends all of them.</summary>
    public const int EntriesMax = 1024;

    /// <summary>More than the owners of two rings.</summary>
    public const int MarksMax = 32;

    // About the bytes of the numbers of an entry or of a lease.
    internal const int OverheadBytes = 32;

    public static RegisterContent Empty { get; } = new([], [], [], []);

    /// <summary>About the encoded size of the listed keys and the locks.</summary>
    public long Bytes =>
        Keys.Sum(static key => (long)OverheadBytes + key.Name.Length + key.Value.Payload.Length + (key.Value.ContentType?.Length ?? 0))
        + Locks.Sum(static entry => entry.Name.Length + entry.Leases.Sum(static lease => OverheadBytes + lease.Owner.Length));

    /// <summary>The intent of a transaction, which is the first key and has no name; empty for none.</summary>
    public ReadOnlyMemory<byte> Intent => Keys is [{ Name.IsEmpty: true } first, ..] ? first.Value.Payload : default;

    public IEnumerable<LockLease> Leases => Locks.SelectMany(static entry => entry.Leases);

    /// <summary>The names of all keys.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Names => Keys.Skip(Intent.IsEmpty ? 0 : 1).Select(static key => key.Name).Concat(Tree.Names());

    /// <summary>The names whose fencing token outlives their value: keys that were deleted, or that expire.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> FencedNames => Tree.FencedNames();

    internal KeyTree Tree { get; init; } = KeyTree.Empty;

    public KeyEntry? KeyOf(ReadOnlyMemory<byte> name) =>
        Keys.FirstOrDefault(key => key.Name.Span.SequenceEqual(name.Span)) ?? Tree.KeyOf(name);

    public RecordedId? IdOf(string id) => Ids.FirstOrDefault(known => known.Id == id) ?? RecordedIds.Find(Tree, id);

    /// <summary>The largest fencing token with which a key was written, also for a while after it is gone; 0 for none.</summary>
    public long FencingTokenOf(ReadOnlyMemory<byte> name) => KeyOf(name)?.FencingToken ?? Tree.UploadOf(name)?.FencingToken ?? 0;

    public LockEntry? LockOf(ReadOnlyMemory<byte> name) => Locks.FirstOrDefault(entry => entry.Name.Span.SequenceEqual(name.Span));

    /// <summary>The encoded content without its tree. It is a tombstone, or expires, when the reaper may remove the register.</summary>
    public ValueContent ToValue(long nowMillis)
    {
        long[] ends = [.. Keys.Select(static key => key.Value.ExpiresAtMillis), .. Leases.Select(lease => nowMillis + lease.Millis)];
        ends = Tree.HasKeys ? [.. ends, Tree.EndMillis] : ends;
        long end = ends.Length == 0 || ends.Contains(0) ? 0 : ends.Max();
        return new ValueContent(RegisterCodec.Encode(this), null, nowMillis, end, IsTombstone: ends.Length == 0);
    }
}

/// <param name="FencingToken">The largest with which the key was written; 0 for none.</param>
public sealed record KeyEntry(ReadOnlyMemory<byte> Name, long Version, long FencingToken, ValueContent Value)
{
    /// <summary>The slot of a structured value in a tree. The value then has no payload.</summary>
    internal DotView? Structure { get; init; }

    /// <summary>A plain value that is edited is many entries in a tree, so that only the changed ones are written. See ADR 114.</summary>
    internal bool IsChunked { get; init; }

    /// <summary>The stored size of a structured value in a tree; else 0.</summary>
    public long StructureBytes => Structure?.Summary.LiveBytes ?? 0;

    /// <summary>The value with all its JSON.</summary>
    public ValueContent Render() => Structure is { } root ? Value with { Payload = ValueReader.Read(root) } : Value;

    /// <summary>A part of a structured value in a tree.</summary>
    public KvResult<ValuePart> ReadPart(PartQuery query) => PartReader.Read(Structure ?? default, query);
}

/// <param name="Token">The fencing token of the first lease; 0 while that one is a waiter too.</param>
/// <param name="Leases">The holder, then the waiters in order. A stored lock has at least one.</param>
public sealed record LockEntry(ReadOnlyMemory<byte> Name, long Token, ImmutableArray<LockLease> Leases)
{
    public string? Holder => Token == 0 ? null : Leases[0].Owner;
}

/// <param name="Version">New with each renewal. Each owner measures the lease from when it first stored this version.</param>
public sealed record LockLease(string Owner, long Version, long Millis);

/// <param name="StepsHash">Detects an id that is used for another request.</param>
/// <param name="Result">Encoded; without steps when a condition failed, and empty after an error.</param>
public sealed record RecordedId(string Id, ulong StepsHash, long AtMillis, ReadOnlyMemory<byte> Result);

public readonly record struct AttemptMark(ulong Node, ulong Incarnation, ulong Attempt);
