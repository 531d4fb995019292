using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Inspection;

/// <summary>The result of verifying every checksum of a directory.</summary>
/// <param name="Records">The number of valid records.</param>
/// <param name="Bytes">The bytes that were read.</param>
/// <param name="Damage">The damaged places, by file and offset.</param>
/// <param name="Unfinished">The last write, if a crash interrupted it. This is no damage: the next start removes it.</param>
public sealed record StoreCheck(long Records, long Bytes, IReadOnlyList<StoreDamage> Damage, StoreDamage? Unfinished);

/// <summary>What one file of the log holds.</summary>
/// <param name="File">The name of the file.</param>
/// <param name="Bytes">The length of the file.</param>
/// <param name="Keys">Keys whose newest object is in it.</param>
/// <param name="HintKeys">Keys whose newest hint is in it.</param>
/// <param name="LiveBytes">The records of these keys, and the newest records of facts.</param>
/// <param name="SupersededBytes">All other records.</param>
public sealed record StoreFileUse(string File, long Bytes, long Keys, long HintKeys, long LiveBytes, long SupersededBytes);

/// <summary>A record of the log.</summary>
/// <param name="File">The name of the file.</param>
/// <param name="Offset">Where the record begins.</param>
/// <param name="Type">
/// As in <c>docs/internals/storage-format.md</c>, with hyphens: <c>put</c>, <c>hint-put</c>, <c>dots-reserved</c>.
/// </param>
/// <param name="Bucket">The key's bucket; null for records without a key, and for facts.</param>
/// <param name="Key">The key's name within the bucket, or the name of a fact; empty for records without a key.</param>
/// <param name="Object">The object; empty for removals.</param>
public sealed record StoredRecord(
    string File, long Offset, string Type, string? Bucket, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Object);
