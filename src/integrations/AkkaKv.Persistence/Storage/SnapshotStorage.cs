using Google.Protobuf;
using Google.Protobuf.Collections;

namespace AkkaKv.Persistence.Storage;

/// <summary>Keeps snapshots in parts, with one index for each persistence id.</summary>
/// <remarks>The index names parts before they are written and until they are deleted, so the next save cleans up after a crash.</remarks>
internal sealed class SnapshotStorage(JournalBucket bucket)
{
    public const int SnapshotsMax = 1000;
    private const int BytesMax = 256 << 20;
    private const string Prefix = "snapshots/";

    public string StreamOf(string persistenceId) => bucket.KeyOf(StreamNames.Events, persistenceId);

    public Task SaveAsync(string persistenceId, long sequenceNr, long ticks, Payload payload, CancellationToken cancellation) =>
        SaveAsync(persistenceId, sequenceNr, ticks, payload, static () => Task.CompletedTask, cancellation);

    /// <remarks>The check runs when the index names the upload, and before any part is written. It refuses by an IOException.</remarks>
    public async Task SaveAsync(
        string persistenceId, long sequenceNr, long ticks, Payload payload, Func<Task> check, CancellationToken cancellation)
    {
        if (payload.Data.Length > BytesMax)
            throw new ArgumentException($"A snapshot must have at most {BytesMax} bytes; found {payload.Data.Length}.");
        string key = bucket.KeyOf(Prefix, persistenceId);
        int partBytes = bucket.WriteBytesMax / 2, parts = (payload.Data.Length / partBytes) + 1;
        int range = Placement.RangeOf(bucket.Name, key);
        SnapshotInfo upload = (await bucket.UpdateAsync<SnapshotIndex>(key, Begin, cancellation)).Upload;
        try
        {
            await check();
        }
        catch (IOException)
        {
            // The name of an erased entity must not return with its index.
            (SnapshotIndex index, long version) = await bucket.GetAsync<SnapshotIndex>(key, cancellation);
            if (index.Saved.Count == 0 && upload.Equals(index.Upload))
            {
                await RemoveAsync(key, index.Garbage, cancellation);
                await bucket.DeleteAsync(key, version, cancellation);
            }

            throw;
        }

        await bucket.ForEachAsync(
            Enumerable.Range(0, parts), part => bucket.PutAsync(KeyOf(key, upload, part), PartOf(payload, part, partBytes), cancellation));
        SnapshotIndex after = await bucket.UpdateAsync<SnapshotIndex>(key, index => Publish(index, upload), cancellation);
        if (!after.Saved.Contains(upload))
        {
            await RemoveAsync(key, [upload], cancellation);
            throw new IOException($"An erasure of '{persistenceId}', or a snapshot of another incarnation, has displaced this one.");
        }

        await CollectAsync(key, after, cancellation);

        // Each attempt has its own id, because another process may already be removing the parts of the one before.
        bool Begin(SnapshotIndex index)
        {
            if (index.Upload is { } abandoned)
                index.Garbage.Add(abandoned);
            index.Upload = new SnapshotInfo { SequenceNr = sequenceNr, Ticks = ticks, Parts = parts, UploadId = bucket.NewId() };

            // Most snapshots have one part, and then need only one partition.
            while (Placement.RangeOf(bucket.Name, KeyOf(key, index.Upload, 0)) != range)
                index.Upload.UploadId++;
            return true;
        }
    }

    /// <summary>The matching snapshot with the highest sequence number, or null.</summary>
    public async Task<(SnapshotInfo Info, Payload Payload)?> LoadAsync(
        string persistenceId, Func<SnapshotInfo, bool> matches, CancellationToken cancellation)
    {
        string key = bucket.KeyOf(Prefix, persistenceId);
        bucket.Outages.ThrowIfDown(key);
        SnapshotInfo? incomplete = null;
        while ((await bucket.GetAsync<SnapshotIndex>(key, cancellation)).Value.Saved.LastOrDefault(matches) is { } info)
        {
            if (info.Equals(incomplete))
                throw bucket.Inconsistent(key);
            var parts = new Versioned<Payload>[info.Parts];
            await bucket.ForEachAsync(
                Enumerable.Range(0, info.Parts),
                async part => parts[part] = await bucket.GetAsync<Payload>(KeyOf(key, info, part), cancellation));
            if (parts.All(static part => part.Version > 0))
                return (info, Join(parts));
            incomplete = info;
        }

        return null;
    }

    public async Task DeleteAsync(string persistenceId, Func<SnapshotInfo, bool> matches, CancellationToken cancellation)
    {
        string key = bucket.KeyOf(Prefix, persistenceId);
        SnapshotIndex after =
            await bucket.UpdateAsync<SnapshotIndex>(key, index => Discard(index, [.. index.Saved.Where(matches)]), cancellation);
        await CollectAsync(key, after, cancellation);
    }

    /// <summary>Deletes all snapshots, an unfinished one too, and the key with the id.</summary>
    /// <remarks>The check follows each read of the index, and ends the call once the snapshots may be those of the next entity.</remarks>
    public async Task EraseAsync(string persistenceId, Func<Task<bool>> isSameEntity, CancellationToken cancellation)
    {
        string key = bucket.KeyOf(Prefix, persistenceId);
        while (await bucket.GetAsync<SnapshotIndex>(key, cancellation) is ({ } index, > 0 and var version) && await isSameEntity())
        {
            // First, because a recovery takes a saved snapshot without its parts for damage. An upload may become one at any time.
            if (index.Saved.Count > 0 || index.Upload is not null)
            {
                Discard(index, [.. index.Saved.Append(index.Upload).OfType<SnapshotInfo>()]);
                index.Upload = null;
                await bucket.SwapAsync(key, version, index, cancellation);
                continue;
            }

            await RemoveAsync(key, index.Garbage, cancellation);
            await bucket.DeleteAsync(key, version, cancellation);
        }
    }

    private static string KeyOf(string index, SnapshotInfo info, int part) => $"{index}/{info.UploadId:x}/{part}";

    private static Payload PartOf(Payload whole, int part, int partBytes)
    {
        ReadOnlyMemory<byte> rest = whole.Data.Memory[(part * partBytes)..];
        return new Payload(whole) { Data = UnsafeByteOperations.UnsafeWrap(rest[..Math.Min(rest.Length, partBytes)]) };
    }

    private static Payload Join(Versioned<Payload>[] parts)
    {
        byte[] data = new byte[parts.Sum(static part => part.Value.Data.Length)];
        for (int index = 0; index < parts.Length; index++)
            parts[index].Value.Data.CopyTo(data, index * parts[0].Value.Data.Length);
        return new Payload(parts[0].Value) { Data = UnsafeByteOperations.UnsafeWrap(data) };
    }

    private static bool Publish(SnapshotIndex index, SnapshotInfo upload)
    {
        if (!upload.Equals(index.Upload))
            return false;
        index.Upload = null;
        Discard(index, [.. index.Saved.Where(saved => saved.SequenceNr == upload.SequenceNr)]);
        index.Saved.Insert(index.Saved.Count(saved => saved.SequenceNr < upload.SequenceNr), upload);
        Discard(index, [.. index.Saved.SkipLast(SnapshotsMax)]);
        return true;
    }

    private static bool Discard(SnapshotIndex index, SnapshotInfo[] snapshots)
    {
        index.Garbage.AddRange(snapshots);
        return RemoveAll(index.Saved, snapshots);
    }

    private static bool RemoveAll(RepeatedField<SnapshotInfo> list, IEnumerable<SnapshotInfo> snapshots) =>
        snapshots.Aggregate(false, (hasChanged, info) => list.Remove(info) || hasChanged);

    private async Task CollectAsync(string key, SnapshotIndex seen, CancellationToken cancellation)
    {
        if (seen.Garbage.Count == 0)
            return;
        await RemoveAsync(key, seen.Garbage, cancellation);
        await bucket.UpdateAsync<SnapshotIndex>(key, index => RemoveAll(index.Garbage, seen.Garbage), cancellation);
    }

    private Task RemoveAsync(string key, IEnumerable<SnapshotInfo> snapshots, CancellationToken cancellation) => bucket.ForEachAsync(
        snapshots.SelectMany(info => Enumerable.Range(0, info.Parts).Select(part => KeyOf(key, info, part))),
        part => bucket.DeleteAsync(part, cancellation));
}
