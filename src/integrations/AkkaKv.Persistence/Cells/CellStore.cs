using AkkaKv.Persistence.Storage;
using Google.Protobuf;

namespace AkkaKv.Persistence.Cells;

/// <summary>What a swap must know of the cell that it replaces.</summary>
/// <remarks>Its uploads become garbage by the swap.</remarks>
internal sealed record CellVersion(string Key, long Version, ulong Revision, int Bytes, Upload[] Uploads, Upload[] Garbage)
{
    public static CellVersion Absent(string key) => new(key, 0, 0, 0, [], []);

    public static CellVersion Of(string key, Versioned<Cell> stored)
    {
        Cell cell = stored.Value;
        Upload[] uploads = cell.Large is { } large ? [.. cell.Begun, large] : [.. cell.Begun];
        return new(key, stored.Version, cell.Revision, cell.CalculateSize(), uploads, [.. cell.Garbage]);
    }
}

/// <summary>The content of a cell. Without one the message is empty.</summary>
internal readonly record struct Stored<T>(T Value, CellVersion Cell)
{
    public bool Exists => Cell.Revision != 0;
}

internal enum SwapMode
{
    /// <summary>Creates an absent key empty first, so that a request from before a restore cannot fill it.</summary>
    Normal,

    /// <summary>Creates it at once. The readers must cope with such a request.</summary>
    Direct,

    /// <summary>Gives up padding to make the key smaller, so that a full store accepts the write.</summary>
    Shrinking,
}

/// <summary>Compare-and-swap for values of any size.</summary>
/// <remarks>A cell names parts before they are written and until they are deleted, so its next writer cleans up after a crash.</remarks>
internal sealed class CellStore(JournalBucket bucket, string placedFor, CancellationToken stopping)
{
    private const int FieldHeaderBytes = 2;
    private static readonly byte[] Padding = new byte[48];

    public JournalBucket Bucket => bucket;

    public CancellationToken Stopping => stopping;

    /// <summary>By the bucket's name at the migration, so the keys keep their names if they are copied to another.</summary>
    public string Near(string other, string name) => Placement.Near(placedFor, other, name);

    public Task<Stored<T>> GetAsync<T>(string key)
        where T : IMessage, new() => ReadAsync<T>(key, stopping);

    /// <summary>For a caller that may leave before the process stops.</summary>
    public async Task<Stored<T>> ReadAsync<T>(string key, CancellationToken cancellation)
        where T : IMessage, new() => await OpenAsync<T>(key, await bucket.GetAsync<Cell>(key, cancellation), cancellation);

    /// <inheritdoc cref="JournalBucket.SwapAsync"/>
    /// <remarks>With a check, the write gives up once its key was deleted, or the check fails after the key's version was read.</remarks>
    public async Task<(bool Succeeded, Stored<T> Current)> SwapAsync<T>(
        CellVersion old, T value, SwapMode mode = SwapMode.Normal, Func<Task<bool>>? isNeeded = null)
        where T : IMessage, new()
    {
        Stages.RequireValid(old.Key, value);
        (string key, ulong expected, ByteString content) = (old.Key, old.Revision, value.ToByteString());
        var cell = new Cell { Revision = bucket.NewId() };
        Versioned<Cell> found = new(new Cell(), 0);
        if (old.Version == 0 && mode != SwapMode.Direct)
            old = CellVersion.Of(key, found = (await bucket.SwapAsync(key, 0, found.Value, stopping)).Current);
        if (content.Length <= bucket.WriteBytesMax)
            cell.Content = content;
        else
            old = CellVersion.Of(key, found = await UploadAsync(key, expected, cell, content));

        // Another writer's upload changes the version, but not the revision.
        while (old.Revision == expected && (cell.Large is null || old.Uploads.Contains(cell.Large)))
        {
            if (isNeeded is not null && (old.Version == 0 || !await isNeeded()))
                break;
            await RemoveAsync(key, old.Garbage);
            (bool succeeded, found) = await bucket.SwapAsync(key, old.Version, Replacing(old, cell, mode), stopping);
            old = CellVersion.Of(key, found);
            if (!succeeded && old.Revision == expected)
                await bucket.Guard.ConfirmAsync(stopping);
        }

        if (old.Revision == cell.Revision)
        {
            await RemoveAsync(key, old.Garbage);
            return (true, new Stored<T>(value, old with { Garbage = [] }));
        }

        await RemoveAsync(key, cell.Large is { } unused ? [unused] : []);
        return (false, await OpenAsync<T>(key, found, stopping));
    }

    /// <inheritdoc cref="JournalBucket.TryCreateAsync"/>
    /// <remarks>The value must fit into one key.</remarks>
    public Task<bool> TryCreateAsync(string key, IMessage value)
    {
        Stages.RequireValid(key, value);
        return bucket.TryCreateAsync(
            key, new Cell { Revision = bucket.NewId(), Content = value.ToByteString(), Padding = ByteString.CopyFrom(Padding) }, stopping);
    }

    /// <inheritdoc cref="JournalBucket.UpdateAsync"/>
    public async Task<Stored<T>> UpdateAsync<T>(string key, Func<T, bool> change, SwapMode mode = SwapMode.Normal)
        where T : IMessage, new()
    {
        Stored<T> current = await GetAsync<T>(key);
        for (bool isStored = false; !isStored && change(current.Value);)
            (isStored, current) = await SwapAsync(current.Cell, current.Value, mode);
        return current;
    }

    /// <summary>Deletes a key that no reader needs any more.</summary>
    public async Task DeleteAsync(string key)
    {
        while (CellVersion.Of(key, await bucket.GetAsync<Cell>(key, stopping)) is { Version: > 0 } old)
        {
            await RemoveAsync(key, [.. old.Uploads, .. old.Garbage]);
            if (await bucket.DeleteAsync(key, old.Version, stopping))
                return;
        }
    }

    /// <summary>Deletes the parts that crashed writers have left at a key.</summary>
    public async Task CollectAsync<T>(Stored<T> stored)
        where T : IMessage, new()
    {
        if (stored.Cell.Garbage.Length + stored.Cell.Uploads.Length > 0)
            await SwapAsync(stored.Cell, stored.Value, SwapMode.Shrinking);
    }

    private static Cell Replacing(CellVersion old, Cell content, SwapMode mode)
    {
        var cell = new Cell(content) { Garbage = { old.Uploads.Where(upload => !upload.Equals(content.Large)) } };
        int room = mode == SwapMode.Shrinking ? old.Bytes - 1 - cell.CalculateSize() - FieldHeaderBytes : -1;
        cell.Padding = UnsafeByteOperations.UnsafeWrap(Padding.AsMemory(0, room < 0 ? Padding.Length : Math.Min(room, Padding.Length)));
        return cell;
    }

    private string KeyOf(string key, Upload upload, int part) => Near(key, $"parts/{upload.Id:x}/{part}");

    private async Task<Versioned<Cell>> UploadAsync(string key, ulong expected, Cell cell, ByteString content)
    {
        int partBytes = bucket.WriteBytesMax;
        var upload = new Upload { Id = cell.Revision, Parts = ((content.Length - 1) / partBytes) + 1 };
        Versioned<Cell> found = await bucket.GetAsync<Cell>(key, stopping);
        while (found.Value.Revision == expected && !found.Value.Begun.Contains(upload))
            (_, found) = await bucket.SwapAsync(key, found.Version, new Cell(found.Value) { Begun = { upload } }, stopping);
        if (found.Value.Revision != expected)
            return found;
        cell.Large = upload;
        for (int part = 0; part < upload.Parts; part++)
        {
            ReadOnlyMemory<byte> rest = content.Memory[(part * partBytes)..];
            var piece = new Cell { Content = UnsafeByteOperations.UnsafeWrap(rest[..Math.Min(rest.Length, partBytes)]) };
            await bucket.PutAsync(KeyOf(key, upload, part), piece, stopping);
        }

        return found;
    }

    private async ValueTask<Stored<T>> OpenAsync<T>(string key, Versioned<Cell> found, CancellationToken cancellation)
        where T : IMessage, new()
    {
        var value = new T();
        while (found.Value.Large is { } large)
        {
            if (await DownloadAsync(key, large, cancellation) is { } content)
            {
                value.MergeFrom(content);
                break;
            }

            // The content was replaced, or the key is being deleted.
            found = await bucket.GetAsync<Cell>(key, cancellation);
            if (large.Equals(found.Value.Large))
                return new Stored<T>(value, CellVersion.Of(key, found) with { Revision = 0 });
        }

        value.MergeFrom(found.Value.Content.Span);
        return new Stored<T>(value, CellVersion.Of(key, found));
    }

    private async Task<byte[]?> DownloadAsync(string key, Upload upload, CancellationToken cancellation)
    {
        await using var content = new MemoryStream();
        for (int part = 0; part < upload.Parts; part++)
        {
            if (await bucket.GetAsync<Cell>(KeyOf(key, upload, part), cancellation) is not { Version: > 0 } piece)
                return null;
            await content.WriteAsync(piece.Value.Content.Memory, cancellation);
        }

        return content.ToArray();
    }

    private Task RemoveAsync(string key, Upload[] uploads) => uploads.Length == 0 ? Task.CompletedTask : bucket.ForEachAsync(
        uploads.SelectMany(upload => Enumerable.Range(0, upload.Parts).Select(part => KeyOf(key, upload, part))),
        RemovePartAsync);

    // By its version, so that a paused process cannot delete a part that a restore has brought back.
    private async Task RemovePartAsync(string part)
    {
        if (await bucket.GetAsync<Cell>(part, stopping) is { Version: > 0 } found)
            await bucket.DeleteAsync(part, found.Version, stopping);
    }
}
