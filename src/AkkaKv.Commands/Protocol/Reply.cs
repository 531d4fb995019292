using System.Globalization;
using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Commands.Protocol;

/// <summary>A reply as the bytes that the client gets. Source: the specification of RESP at redis.io.</summary>
internal readonly struct Reply(ReadOnlyMemory<byte> bytes)
{
    public static Reply Ok { get; } = Status("OK");

    /// <summary>No reply at all.</summary>
    public static Reply None => default;

    public ReadOnlyMemory<byte> Bytes => bytes;

    public bool IsError => bytes.Span.StartsWith("-"u8);

    public bool IsNull => bytes.Span is [(byte)'_', ..] or [(byte)'$' or (byte)'*', (byte)'-', ..];

    public bool IsBusy => bytes.Span.StartsWith("-BUSY "u8);

    /// <summary>The text of a status or an error.</summary>
    public string Text => Encoding.UTF8.GetString(bytes.Span[1..^2]);

    /// <summary>The value of an integer.</summary>
    public long Number => long.Parse(bytes.Span[1..^2], CultureInfo.InvariantCulture);

    public static implicit operator Reply(long number) => Header(':', number);

    public static implicit operator Reply(string text) => Bulk(Encoding.UTF8.GetBytes(text));

    public static Reply Status(string text) => new(Encoding.UTF8.GetBytes($"+{text}\r\n"));

    public static Reply Error(string text) => new(Encoding.UTF8.GetBytes($"-{VisibleText.Of(text)}\r\n"));

    public static Reply Header(char type, long number) =>
        new(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{type}{number}\r\n")));

    public static Reply Bulk(ReadOnlyMemory<byte> value)
    {
        var output = new RespWriter(value.Length);
        output.Bulk(value.Span);
        return new(output.Written);
    }

    public static Reply Array(params IReadOnlyList<Reply> items) => Join([Header('*', items.Count), .. items]);

    public static Reply Bulks(IEnumerable<byte[]> values) => Array([.. values.Select(static value => Bulk(value))]);

    /// <summary>Several replies, one after the other.</summary>
    public static Reply Join(IReadOnlyList<Reply> replies)
    {
        if (replies.Count == 1)
            return replies[0];
        var joined = new RespWriter(replies.Sum(static reply => reply.Bytes.Length));
        foreach (Reply reply in replies)
            joined.Append(reply.Bytes.Span);
        return new(joined.Written);
    }

    /// <exception cref="RedisException">This reply is an error.</exception>
    public Reply UnlessError() => IsError ? throw new RedisException(Text) : this;
}
