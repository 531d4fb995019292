using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The members of a stream's collection, as tables with a prefix each. The key changes only by <see cref="Save"/>.</summary>
/// <remarks>
/// Ids and clients' names are hexadecimal, so the order of the members is theirs, and a count is the difference of two ranks.
/// <code>
/// v1                    last id, highest deleted id, entries added
/// e/ID                  the fields and values, as an array of RESP
/// g/GROUP               last delivered id, entries read
/// c/GROUP/CONSUMER      time of its last command
/// p/GROUP/ID            consumer, time of delivery, deliveries
/// o/GROUP/CONSUMER/ID   nothing: it finds the pending entries of one consumer
/// </code>
/// </remarks>
internal sealed class StreamRows(KeyState key)
{
    private const int IdDigits = 32;

    private Collection _members = key.As(CollectionType.Stream);
    private bool _isChanged;

    /// <summary>A client of the HTTP API can write any members.</summary>
    public static RedisException Malformed => new("ERR the stream has a member that no stream command has written");

    /// <summary>True for the name of a row that is no entry.</summary>
    public static bool IsBookkeeping(ReadOnlySpan<byte> name) =>
        name.SequenceEqual("v1"u8) || (name is [var table, (byte)'/', ..] && "gcpo"u8.Contains(table));

    public static string NameOf(UInt128 id) => id.ToString("X32", CultureInfo.InvariantCulture);

    public static T NumberOf<T>(string word)
        where T : struct, INumber<T> => T.TryParse(word, CultureInfo.InvariantCulture, out T number) ? number : throw Malformed;

    public static Reply TextOf(string hex) => Reply.Bulk(BytesOfHex(hex));

    public static byte[] BytesOfHex(string hex) =>
        hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit) ? Convert.FromHexString(hex) : throw Malformed;

    public byte[]? Find(string name) => _members[BytesOf(name)]?.Value;

    /// <summary>A row of this many columns; null when it is absent.</summary>
    public string[]? FindColumns(string name, int count) => Find(name) is not { } row ? null
        : Encoding.Latin1.GetString(row).Split(' ') is var columns && columns.Length == count ? columns
        : throw Malformed;

    public int Count(string table) => RankAfter(table) - RankOf(table);

    public int CountBelow(string table, UInt128 id) => RankOf(table + NameOf(id)) - RankOf(table);

    public IEnumerable<string> Names(string table) =>
        _members.Range(RankOf(table), Count(table)).Select(member => Encoding.Latin1.GetString(member.Name.AsSpan(table.Length)));

    /// <summary>The rows from one id to another, both included. Later changes do not show.</summary>
    /// <param name="isWalk">They are the <see cref="Walk"/> of the command.</param>
    public IEnumerable<(UInt128 Id, byte[] Row)> Range(
        string table, UInt128 first, UInt128 last, long limit, bool isReversed = false, bool isWalk = false)
    {
        (int start, int count) = RanksOf(table, first, last, limit, isReversed);
        return (isWalk ? Walk.Through(key, _members, start, count, isReversed).Members : _members.Range(start, count, isReversed))
            .Select(member => (IdOf(member.Name.AsSpan(table.Length)), member.Item.Value));
    }

    /// <summary>The reply with the rows of a <see cref="Range"/> that ascends.</summary>
    public Reply Show(string table, UInt128 first, UInt128 last, long limit, MemberWriter write) =>
        Walk.Show(key, _members, RanksOf(table, first, last, limit, isReversed: false), ('*', 1), write);

    /// <summary>So many rows of a table with ids, from an index on. The table must have them.</summary>
    public IEnumerable<(UInt128 Id, byte[] Row)> At(string table, int index, int count) =>
        _members.Range(RankOf(table) + index, count).Select(member => (IdOf(member.Name.AsSpan(table.Length)), member.Item.Value));

    public void Set(string name, string columns) => Set(name, BytesOf(columns));

    public void Set(string name, byte[] row)
    {
        byte[] member = BytesOf(name);
        if (_members[member] is not { } present || !present.Value.SequenceEqual(row))
            (_members, _isChanged) = (_members.With(member, new Item(row)), true);
    }

    public bool Remove(string name)
    {
        if (Find(name) is null)
            return false;
        (_members, _isChanged) = (_members.With(BytesOf(name), item: null), true);
        return true;
    }

    public void RemoveFirst(string table, int count)
    {
        if (IsTrimmedUnread(count))
            (_members, _isChanged) = (_members.WithoutRun(RankOf(table), count), true);
        else if (count > 0)
            (_members, _isChanged) = (_members.Without([.. _members.Range(RankOf(table), count).Select(static one => one.Name)]), true);
    }

    /// <summary>The same within the limit of <see cref="KeyState.WithoutRange"/>.</summary>
    public void Trim(string table, int count)
    {
        if (IsTrimmedUnread(count))
            RemoveFirst(table, count);
        else if (count > 0)
            (_members, _isChanged) = (KeyState.WithoutRange(_members, RankOf(table), count, (at, rows) => _members.Range(at, rows)), true);
    }

    /// <summary>The last step of a command, so that a failed one changes nothing.</summary>
    public Reply Save(Reply reply)
    {
        if (_isChanged)
            key.Store(_members);
        return reply;
    }

    private static byte[] BytesOf(string text) => Encoding.Latin1.GetBytes(text);

    public static UInt128 IdOf(ReadOnlySpan<byte> digits)
    {
        Span<byte> id = stackalloc byte[IdDigits / 2];
        return digits.Length == IdDigits && Convert.FromHexString(digits, id, out _, out _) == OperationStatus.Done
            ? BinaryPrimitives.ReadUInt128BigEndian(id)
            : throw Malformed;
    }

    // A capped stream loses a block of entries for each block that it gets. Removing them one by one would double the cost of XADD.
    private bool IsTrimmedUnread(int count) => count > 0 && key.Work.TrimsUnread
        && (PieceSteps.IsLong(_members, count) || (count >= StreamTrim.BlockEntries && key.Read?.Size > WorkLimits.UpdatedBytesMax));

    private (int Start, int Count) RanksOf(string table, UInt128 first, UInt128 last, long limit, bool isReversed)
    {
        (int start, int end) = (RankOf(table + NameOf(first)), RankAfter(table + NameOf(last)));
        int count = (int)Math.Max(0, Math.Min(end - start, limit));
        return (isReversed ? end - count : start, count);
    }

    private int RankOf(string name) => _members.RankOf(BytesOf(name));

    private int RankAfter(string prefix) => RankOf($"{prefix}~");
}
