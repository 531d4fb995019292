using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>An entry that a consumer has received and not acknowledged.</summary>
/// <param name="DeliveredAt">Unix milliseconds.</param>
internal sealed record PendingEntry(UInt128 Id, string Consumer, long DeliveredAt, long Deliveries)
{
    public long IdleAt(long now) => Math.Max(0, now - DeliveredAt);
}

/// <summary>A consumer group, during one command. Its name and those of its consumers are those of <see cref="NameOf"/>.</summary>
internal sealed class StreamGroup(StreamLog stream, string name)
{
    public const string Table = "g/";

    private const int NameBytesMax = 512;

    private readonly StreamRows _rows = stream.Rows;

    public StreamLog Stream => stream;

    public bool Exists => _rows.Find(Table + name) is not null;

    /// <summary>The last delivered id, and the number of entries up to it if that is known.</summary>
    public (UInt128 Id, long? Read) Position
    {
        get => _rows.FindColumns(Table + name, 2) is [var id, var read]
            ? (StreamRows.NumberOf<UInt128>(id), read.Length == 0 ? null : StreamRows.NumberOf<long>(read))
            : throw StreamRows.Malformed;
        set => _rows.Set(Table + name, $"{value.Id} {value.Read}");
    }

    public long? Lag => Position is (var id, { } read) && stream.Added > 0 && !stream.HasGapFrom(id)
        ? stream.Added - read
        : stream.Added - stream.AddedUpTo(Position.Id);

    public IEnumerable<string> Consumers => _rows.Names(ConsumerTable);

    public int ConsumerCount => _rows.Count(ConsumerTable);

    private string ConsumerTable => $"c/{name}/";

    /// <exception cref="RedisException">The name is too long.</exception>
    public static string NameOf(byte[] given) => given.Length <= NameBytesMax
        ? Convert.ToHexString(given)
        : throw RedisException.Refused($"the name of a group or a consumer must have at most {NameBytesMax} bytes; found {given.Length}");

    /// <summary>For a request that begins with a key and a group.</summary>
    public static StreamGroup Existing(KeyState key, Request request, string context = "") =>
        new StreamGroup(new StreamLog(key), NameOf(request[2])) is { Exists: true } group
            ? group
            : throw new RedisException($"NOGROUP No such key '{request.Shown(1)}' or consumer group '{request.Shown(2)}'{context}");

    /// <summary>For a request that begins with a subcommand, a key and a group.</summary>
    public static StreamGroup Existing(StreamLog stream, Request request) =>
        new StreamGroup(stream, NameOf(request[3])) is { Exists: true } group
            ? group
            : throw new RedisException($"NOGROUP No such consumer group '{request.Shown(3)}' for key name '{request.Shown(2)}'");

    /// <summary>Null for an unknown consumer.</summary>
    public long? SeenAt(string consumer) =>
        _rows.FindColumns(ConsumerTable + consumer, 1) is [var at] ? StreamRows.NumberOf<long>(at) : null;

    /// <summary>Creates a consumer, or notes that it is alive.</summary>
    public void Touch(string consumer) => _rows.Set(ConsumerTable + consumer, $"{stream.Key.Now}");

    /// <param name="consumer">Null for all.</param>
    public int PendingCount(string? consumer = null) => _rows.Count(PendingTable(consumer));

    /// <param name="consumer">Null for all.</param>
    public IEnumerable<PendingEntry> Pending(string? consumer, UInt128 first, UInt128 last, long limit, bool isReversed = false) =>
        _rows.Range(PendingTable(consumer), first, last, limit, isReversed).Select(row => Find(row.Id) ?? throw StreamRows.Malformed);

    /// <summary>The same by their indexes.</summary>
    public IEnumerable<PendingEntry> PendingAt(string? consumer, int index, int count) =>
        _rows.At(PendingTable(consumer), index, count).Select(row => Find(row.Id) ?? throw StreamRows.Malformed);

    /// <summary>The same as the <see cref="Walk"/> of a command.</summary>
    public IEnumerable<PendingEntry> Search(string? consumer, UInt128 first, UInt128 last) =>
        _rows.Range(PendingTable(consumer), first, last, long.MaxValue, isWalk: true)
            .Select(row => Find(row.Id) ?? throw StreamRows.Malformed);

    public PendingEntry? Find(UInt128 id) => _rows.FindColumns(RowOf(null, id), 3) is [var consumer, var at, var deliveries]
        ? new(id, consumer, StreamRows.NumberOf<long>(at), StreamRows.NumberOf<long>(deliveries))
        : null;

    /// <summary>Makes an entry pending, and takes it from its earlier consumer.</summary>
    public void Assign(PendingEntry entry)
    {
        if (Find(entry.Id) is { } earlier && earlier.Consumer != entry.Consumer)
            _rows.Remove(RowOf(earlier.Consumer, entry.Id));
        _rows.Set(RowOf(null, entry.Id), $"{entry.Consumer} {entry.DeliveredAt} {entry.Deliveries}");
        _rows.Set(RowOf(entry.Consumer, entry.Id), "");
    }

    public bool Acknowledge(UInt128 id) =>
        Find(id) is { } entry && _rows.Remove(RowOf(null, id)) && _rows.Remove(RowOf(entry.Consumer, id));

    /// <summary>Drops up to so many pending entries of a consumer, and returns their number.</summary>
    public int Release(string consumer, long limit) => Pending(consumer, 0, UInt128.MaxValue, limit).Count(entry => Acknowledge(entry.Id));

    /// <returns>The number of its pending entries.</returns>
    public int RemoveConsumer(string consumer)
    {
        PieceSteps.RequireFew(stream.Key, stream.Key.As(CollectionType.Stream), PendingCount(consumer));
        _rows.Remove(ConsumerTable + consumer);
        return Release(consumer, long.MaxValue);
    }

    public bool Destroy()
    {
        foreach (string table in new[] { ConsumerTable, PendingTable(null), $"o/{name}/" })
            _rows.RemoveFirst(table, _rows.Count(table));
        return _rows.Remove(Table + name);
    }

    private string PendingTable(string? consumer) => consumer is null ? $"p/{name}/" : $"o/{name}/{consumer}/";

    private string RowOf(string? consumer, UInt128 id) => PendingTable(consumer) + StreamRows.NameOf(id);
}
