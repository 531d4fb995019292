using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Export;

/// <summary>Reads the keys of exports of any version, of several joined ones, and of handwritten lines, in one pass.</summary>
internal sealed class ExportReader(TextSource source)
{
    // The largest key with all its siblings fits, even if JSON escapes every character.
    private const int LineBytesMax = 512 << 20;

    // The keys since the first line of an export; null outside of one.
    private long? _keys;

    /// <summary>The first and the last lines of the exports so far.</summary>
    public List<ExportFrame> Frames { get; } = [];

    /// <summary>The deleted keys with a fencing token so far.</summary>
    public List<KeyValues> Fences { get; } = [];

    /// <summary>A cluster has made a line that is outside of any export, as all of version 1 are.</summary>
    public bool HasLooseLines { get; private set; }

    // It has read the first line of an export, and has not accepted its last line.
    private bool IsWithinExport => _keys is not null;

    /// <exception cref="UsageException">While enumerating: a line is not understood, or the file was cut.</exception>
    public IEnumerable<KeyValues> Entries()
    {
        bool isFirst = true;
        using IEnumerator<JsonRecord> lines = new JsonRecords(source, LineBytesMax).Read().GetEnumerator();
        for (; lines.MoveNext(); isFirst = false)
        {
            if (Parse(lines.Current, isFirst) is not { } entry)
                continue;
            _keys++;
            PieceLines? pieces = entry.Pieces is null ? null : new PieceLines(lines, entry.Key);
            yield return pieces is null ? entry : entry with { Pieces = pieces.Remaining().ToAsyncEnumerable() };

            // A key that is skipped or refused leaves its pieces unread.
            _ = pieces?.Remaining().Count();
        }

        if (isFirst)
            throw new UsageException("the file is empty");
        if (IsWithinExport)
            throw Cut("at its end");
    }

    // A cut export may be all that is left of a cluster.
    private UsageException Cut(string place) => new(
        $"the file was cut {place}, after {_keys} keys. Copy or export it again. "
        + $$$"""If you must do with these keys, add this line there: {"end":{"keys":{{{_keys}}}}}""");

    /// <returns>Null for a line that is no key.</returns>
    private KeyValues? Parse(JsonRecord line, bool isFirst)
    {
        if (line.IsTooLong)
            throw new UsageException($"line {line.Line} must have at most {LineBytesMax} bytes; found more");
        ExportFrame? frame;
        try
        {
            frame = ExportFrame.Read(line.Text.Span);
            if (frame is null or { Fence: not null })
                return EntryOf(line, frame?.Fence);
        }
        catch (JsonException failure)
        {
            string remedy = isFirst ? "Correct it, or use 'akkakv load' for other files"
                : IsWithinExport ? "The file was cut or changed"
                : "Correct it";
            throw new UsageException(
                $"line {line.Line + (failure.LineNumber ?? 0)} is not a line of an export. {ExportedEntry.CauseOf(failure)}. {remedy}");
        }

        Take(frame, line.Line);
        return null;
    }

    private KeyValues? EntryOf(JsonRecord line, ExportedFence? fence)
    {
        bool isOfCluster = true;
        KeyValues? entry = fence is null ? ExportedEntry.Read(line.Text.Span, out isOfCluster) : null;
        if (fence is not null)
            Fences.Add(fence.ToEntry());
        HasLooseLines |= isOfCluster && !IsWithinExport;
        return entry;
    }

    private void Take(ExportFrame frame, long line)
    {
        if (frame.End is null && IsWithinExport)
            throw Cut($"before line {line}");
        if (frame.End is not null && !IsWithinExport)
            throw new UsageException($"the file was cut: line {line} ends an export whose first line is missing");
        if (frame.End is { } end && end.Keys != _keys)
        {
            throw new UsageException($"the file was cut or changed: line {line} counts {end.Keys} keys, and {_keys} come before it. "
                + "If you have edited the export, correct that number");
        }

        _keys = frame.End is null ? 0 : null;
        Frames.Add(frame);
    }

    private sealed class PieceLines(IEnumerator<JsonRecord> lines, EntryKey key)
    {
        private long _read;
        private bool _hasEnded;

        public IEnumerable<ReadOnlyMemory<byte>> Remaining()
        {
            while (!_hasEnded)
            {
                (long line, long number) = (lines.Current.Line, ++_read);
                ExportedPiece piece = (lines.MoveNext() ? ExportedPiece.Read(lines.Current.Text.Span, key, number) : null)
                    ?? throw new UsageException($"piece {number} of {key} must follow line {line}, so that key is incomplete. "
                        + "The file was cut, or its lines have another order");
                _hasEnded = piece.Update is null;
                if (piece.Update is { } update)
                    yield return Encoding.UTF8.GetBytes(update);
            }
        }
    }
}
