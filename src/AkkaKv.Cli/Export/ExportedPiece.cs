using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Cli.Export;

/// <summary>A line that continues the entry before it with one of its <see cref="ValuePieces"/>.</summary>
/// <param name="Piece">From 1.</param>
/// <param name="Update">As text, so that tools keep its numbers. The last line has none, which shows that the value is complete.</param>
internal sealed record ExportedPiece(string Bucket, long Piece, string? Key = null, byte[]? KeyBase64 = null, string? Update = null)
{
    public static async Task WriteAllAsync(Stream output, EntryKey key, IAsyncEnumerable<ReadOnlyMemory<byte>> updates)
    {
        (string? text, byte[]? bytes) = JsonBytes.Write(key.Name.Span);
        long pieces = 0;
        await foreach (ReadOnlyMemory<byte> update in updates)
            ExportedEntry.WriteLine(output, new ExportedPiece(key.Bucket, ++pieces, text, bytes, Encoding.UTF8.GetString(update.Span)));
        ExportedEntry.WriteLine(output, new ExportedPiece(key.Bucket, ++pieces, text, bytes));
    }

    /// <returns>Null for a line that is not this piece of this key.</returns>
    public static ExportedPiece? Read(ReadOnlySpan<byte> line, EntryKey key, long number)
    {
        try
        {
            ExportedPiece? found = JsonSerializer.Deserialize<ExportedPiece>(line, ExportedEntry.Json);
            return found?.Piece == number && key == new EntryKey(found.Bucket, JsonBytes.Read("key", found.Key, found.KeyBase64))
                ? found
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
