using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>One key in memory, between its read and its write. A command that fails leaves it unchanged.</summary>
/// <param name="now">Unix milliseconds.</param>
internal sealed class KeyState(StoredValue? read, long now, int valueBytesMax)
{
    /// <summary>The reply with an empty string.</summary>
    public const int BulkBytesMin = 6;

    /// <summary>The members that one command may remove one by one, because that keeps an event loop.</summary>
    public const int RemovedMax = 100_000;

    // A plain string whose object is made only if a command asks for it.
    private (ReadOnlyMemory<byte> Bytes, long? ExpiresAt)? _plain;

    /// <summary>The value before all commands.</summary>
    public StoredValue? Read { get; private set; } = read;

    /// <summary>Null when the key is absent.</summary>
    public StoredValue? Value
    {
        get => field ??= _plain is var (bytes, end) ? new StoredValue(bytes, ContentType: null, end) : null;
        private set => (field, _plain) = (value, null);
    } = read;

    public bool IsChanged { get; private set; }

    /// <summary>The key counts as absent, but the store has an empty collection, which a delete removes.</summary>
    public bool HasRemains { get; set; }

    /// <summary>All commands on the key pass its leader, so a member that is added again needs no write to survive a removal.</summary>
    public bool IsOrdered { get; set; }

    /// <summary>Draws a number below its argument.</summary>
    public required Func<int, int> Draw { get; set; }

    public long Now { get; private set; } = now;

    public int ValueBytesMax => valueBytesMax;

    /// <summary>A command that returns a part of a collection stops at about this size.</summary>
    public int PageBytesMax => Math.Min(valueBytesMax, 1 << 20);

    /// <summary>The limit of replies that may repeat a value.</summary>
    public long ReplyBytesMax => ReadBytesMax ?? (((valueBytesMax > PageBytesMax ? 4L : 2L) * valueBytesMax) + (1 << 20));

    /// <summary>A lower limit for the command that runs, whose reader has other ways to get a large reply.</summary>
    public long? ReadBytesMax { get; set; }

    /// <summary>The write of a structured value checks its size, whose limit is above that of a plain one.</summary>
    public bool HasLargeStructures { get; init; }

    public WorkLimits Work { get; set; } = WorkLimits.OfValues;

    /// <summary>Set while a command runs as one step of a long <see cref="Walk"/>.</summary>
    public WalkWindow? Window { get; set; }

    /// <summary>The protocol of the client whose command runs.</summary>
    public RespVersion Resp { get; set; }

    /// <summary>The string; empty when the key is absent.</summary>
    public ReadOnlyMemory<byte> String =>
        _plain?.Bytes ?? (Value is { IsString: false } ? throw RedisException.WrongType : Value?.Bytes ?? default);

    /// <summary>The reply goes straight to a connection, so it may be a <see cref="SharedReply"/>.</summary>
    public bool SharesValue { get; set; }

    public Reply StringOrNull => _plain is null && Value is null ? Resp.Null
        : SharesValue ? SharedReply.Around(Reply.Header('$', String.Length).Bytes, String, Reply.LineEnd)
        : Reply.Bulk(String);

    /// <summary>Begins again, with another key.</summary>
    public void Restart(StoredValue? value, long atMillis) =>
        (Read, Value, Now, IsChanged, HasRemains) = (value, value, atMillis, false, false);

    /// <summary>The same for a command that only reads a plain string.</summary>
    public void Restart(ReadOnlyMemory<byte> bytes, long? expiresAt, long atMillis)
    {
        Restart(value: null, atMillis);
        _plain = expiresAt <= atMillis ? null : (bytes, expiresAt);
    }

    /// <summary>Null, or a value that has expired, deletes the key.</summary>
    public void Set(StoredValue? value)
    {
        // A merge may have made a value too large, and removals must still work.
        if (value?.Size > (Value?.Size ?? 0) && !(HasLargeStructures && value.IsStructured))
            RequireSize(value.Size, value.IsStructured);
        IsChanged |= value is not null || Value is not null || HasRemains;
        Value = value?.ExpiresAt <= Now ? null : value;
    }

    /// <summary>Keeps the expiry and the content type.</summary>
    public void SetString(ReadOnlyMemory<byte> bytes) => Set(new StoredValue(bytes, Value?.ContentType, Value?.ExpiresAt));

    /// <summary>Writes bytes into the string, and extends it by zeros up to them.</summary>
    /// <returns>Its new length.</returns>
    public int Overwrite(int offset, ReadOnlySpan<byte> part) => Edit(EditedString.RunOf(offset, part), (long)offset + part.Length);

    /// <summary>Writes the runs of an <see cref="EditedString"/>, and extends the string by zeros to at least this length.</summary>
    /// <returns>Its new length.</returns>
    public int Edit(ReadOnlySpan<byte> runs, long lengthMin)
    {
        ReadOnlyMemory<byte> text = String;
        RequireSize(lengthMin);
        int length = Math.Max(text.Length, (int)lengthMin);
        SetString(EditedString.With(text, runs, length));
        return length;
    }

    /// <summary>A copy of the string, extended by zeros to at least this length.</summary>
    public byte[] CopyString(long lengthMin)
    {
        ReadOnlyMemory<byte> text = String;
        RequireSize(lengthMin);
        var copy = new byte[Math.Max(lengthMin, text.Length)];
        text.CopyTo(copy);
        return copy;
    }

    /// <summary>The key's collection; an empty one when the key is absent.</summary>
    public Collection As(CollectionType type)
    {
        if (Value is null)
            return new Collection(type);
        return Value.AsCollection() is { } found && found.Type == type ? found : throw RedisException.WrongType;
    }

    /// <summary>Keeps the expiry. An empty collection deletes the key.</summary>
    /// <returns>The number of its items.</returns>
    public int Store(Collection collection)
    {
        Set(StoredValue.Of(collection, Value?.ExpiresAt));
        return collection.Count;
    }

    /// <exception cref="RedisException">There are more than <see cref="RemovedMax"/>.</exception>
    public static void RequireRemovable(int members)
    {
        if (members > RemovedMax)
            throw RedisException.TooMuchWork($"this command may remove {RemovedMax} members, so nothing was changed. Remove fewer.");
    }

    /// <summary>A collection without some adjacent members. If they are too many, the others make a new one.</summary>
    /// <param name="rangeOf">Reads so many members from a rank on.</param>
    /// <exception cref="RedisException">More than <see cref="RemovedMax"/> go, and more stay.</exception>
    public static Collection WithoutRange(Collection all, int start, int count, Func<int, int, IEnumerable<Member>> rangeOf)
    {
        RequireRemovable(Math.Min(count, all.Count - count));
        return count <= RemovedMax
            ? all.Without([.. rangeOf(start, count).Select(static one => one.Name)])
            : new Collection(all.Type, new ArraySource([.. rangeOf(0, start), .. rangeOf(start + count, all.Count - start - count)]));
    }

    /// <summary>Removes members, and returns how many of them existed.</summary>
    public int Remove(CollectionType type, IEnumerable<byte[]> names)
    {
        Collection before = As(type), after = before.Without(names);
        return after.Count == before.Count ? 0 : before.Count - Store(after);
    }

    /// <summary>Draws up to this many different members.</summary>
    public IEnumerable<Member> Sample(Collection collection, int count) =>
        DrawRanks(collection.Count, count).Select(rank => collection.AsStored.Range(rank, 1).First());

    /// <summary>Draws up to this many different ranks, by a Fisher-Yates shuffle that stores only those that it has moved.</summary>
    public IEnumerable<int> DrawRanks(int total, int count)
    {
        var moved = new Dictionary<int, int>();
        for (int at = 0; at < Math.Min(count, total); at++)
        {
            int other = at + Draw(total - at), rank = moved.GetValueOrDefault(other, other);
            moved[other] = moved.GetValueOrDefault(at, at);
            yield return rank;
        }
    }

    /// <summary>Reads members for a reply, before a command removes them.</summary>
    /// <exception cref="RedisException">The reply would be too large.</exception>
    public List<Member> Collect(IEnumerable<Member> members)
    {
        (List<Member> all, long bytes) = ([], 0);
        foreach (Member member in members)
        {
            RequireReplySize(bytes += Member.BytesOf(member.Name, member.Item));
            all.Add(member);
        }

        return all;
    }

    /// <summary>Another key with the same limits, for a command that replaces it.</summary>
    public KeyState Unread() =>
        new(read: null, Now, valueBytesMax) { HasRemains = true, HasLargeStructures = HasLargeStructures, Draw = Draw };

    /// <summary>Returns to an earlier value.</summary>
    public void Undo(StoredValue? value, bool wasChanged) => (Value, IsChanged) = (value, wasChanged);

    /// <summary>An array within <see cref="ReplyBytesMax"/>.</summary>
    public Reply BoundedArray(IEnumerable<Reply> items)
    {
        long bytes = 0;
        Reply[] taken = [.. items.TakeWhile(item => (bytes += item.Bytes.Length) <= ReplyBytesMax)];
        RequireReplySize(bytes);
        return Reply.Array(taken);
    }

    /// <exception cref="RedisException">The reply is too large.</exception>
    public void RequireReplySize(long bytes)
    {
        if (bytes > ReplyBytesMax)
            throw RedisException.ReplyTooLarge(ReplyBytesMax);
    }

    /// <summary>Pairs as arrays of two in RESP3, and in one flat array in RESP2.</summary>
    public Reply Pairs(IEnumerable<(Reply First, Reply Second)> pairs) => BoundedArray(Resp.IsThree
        ? pairs.Select(static pair => Reply.Array(pair.First, pair.Second))
        : pairs.SelectMany(static pair => new[] { pair.First, pair.Second }));

    // The write may have a lower limit for a string, as on a strong key.
    private void RequireSize(long bytes, bool isStructured = false)
    {
        int bytesMax = isStructured ? valueBytesMax : KvLimits.StringBytesMaxOf(valueBytesMax);
        if (bytes > bytesMax)
            throw RedisException.Refused($"a value must have at most {bytesMax} bytes (Limits:ValueBytesMax); found {bytes}");
    }
}
