using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The entries of a stream, during one command.</summary>
internal sealed class StreamLog
{
    private const string Head = "v1";
    private const string Entries = "e/";

    /// <exception cref="RedisException">The key has another type.</exception>
    public StreamLog(KeyState key)
    {
        (Key, Rows) = (key, new StreamRows(key));
        if (key.Value is null)
            return;
        string[] head = Rows.FindColumns(Head, 3) ?? throw StreamRows.Malformed;
        (LastId, HighestDeleted) = (StreamRows.NumberOf<UInt128>(head[0]), StreamRows.NumberOf<UInt128>(head[1]));
        Added = StreamRows.NumberOf<long>(head[2]);
    }

    public KeyState Key { get; }

    public StreamRows Rows { get; }

    public bool Exists => Key.Value is not null;

    public UInt128 LastId { get; set; }

    public UInt128 HighestDeleted { get; set; }

    /// <summary>The number of entries that were ever added.</summary>
    public long Added { get; set; }

    public int Length => Rows.Count(Entries);

    /// <summary>0 without entries.</summary>
    public UInt128 FirstId => Rows.Range(Entries, 0, UInt128.MaxValue, 1).FirstOrDefault().Id;

    public static StreamLog Existing(KeyState key) => key.Value is null ? throw new RedisException("ERR no such key") : new(key);

    public IEnumerable<(UInt128 Id, Reply Entry)> Range(UInt128 first, UInt128 last, long limit, bool isReversed = false) =>
        Rows.Range(Entries, first, last, limit, isReversed).Select(static one => (one.Id, EntryOf(one.Id, one.Row)));

    /// <summary>The same as the reply of a <see cref="Walk"/>.</summary>
    public Reply Show(UInt128 first, UInt128 last, long limit, bool isReversed) => isReversed
        ? Key.BoundedArray(Rows.Range(Entries, first, last, limit, isReversed, isWalk: true).Select(static one => EntryOf(one.Id, one.Row)))
        : Rows.Show(Entries, first, last, limit, static (output, name, row) => Write(output, StreamRows.IdOf(name[Entries.Length..]), row));

    public IEnumerable<(UInt128 Id, Reply Entry)> After(UInt128 id, long limit) =>
        id == UInt128.MaxValue ? [] : Range(id + 1, UInt128.MaxValue, limit);

    /// <inheritdoc cref="StreamRows.At"/>
    public IEnumerable<Reply> At(int index, int count) => Rows.At(Entries, index, count).Select(static one => EntryOf(one.Id, one.Row));

    public Reply? Find(UInt128 id) => Rows.Find(Entries + StreamRows.NameOf(id)) is { } row ? EntryOf(id, row) : default(Reply?);

    public int CountBelow(UInt128 id) => Rows.CountBelow(Entries, id);

    public void Add(UInt128 id, byte[][] fields)
    {
        var row = new RespWriter(capacity: fields.Sum(static one => one.Length + 16));
        row.Bulks(fields);
        Rows.Set(Entries + StreamRows.NameOf(id), row.Written.ToArray());
        (LastId, Added) = (id, Added + 1);
    }

    public bool Delete(UInt128 id)
    {
        if (!Rows.Remove(Entries + StreamRows.NameOf(id)))
            return false;
        HighestDeleted = UInt128.Max(HighestDeleted, id);
        return true;
    }

    public void RemoveFirst(int count) => Rows.Trim(Entries, count);

    /// <summary>Whether XDEL may have left a gap at or after an id.</summary>
    public bool HasGapFrom(UInt128 id) => HighestDeleted > 0 && id <= HighestDeleted && Length > 0 && FirstId <= HighestDeleted;

    /// <summary>The number of entries ever added up to an id. As in Redis, it is known only at the ends of the stream.</summary>
    public long? AddedUpTo(UInt128 id)
    {
        if (Added == 0 || id == LastId || (id < LastId && Length == 0))
            return Added;
        return id > LastId || id > FirstId || HasGapFrom(0) ? null : Added - Length + (id == FirstId ? 1 : 0);
    }

    /// <summary>Stores the changes, and creates the stream if it is absent.</summary>
    public Reply Save(Reply reply)
    {
        Rows.Set(Head, $"{LastId} {HighestDeleted} {Added}");
        return Rows.Save(reply);
    }

    private static Reply EntryOf(UInt128 id, byte[] row)
    {
        var output = new RespWriter(row.Length + (2 * StreamId.TextBytesMax));
        Write(output, id, row);
        return new Reply(output.Written);
    }

    // A row is its own reply. A client of the HTTP API may have written other bytes, which would break the framing.
    private static void Write(RespWriter output, UInt128 id, ReadOnlySpan<byte> row)
    {
        if (!Reply.IsArrayOfBulks(row))
            throw StreamRows.Malformed;
        output.Header('*', 2);
        output.Bulk(StreamId.Format(id, stackalloc byte[StreamId.TextBytesMax]));
        output.Append(row);
    }
}
