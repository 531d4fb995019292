using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>The replies that differ between RESP2, the default, and RESP3.</summary>
internal readonly record struct RespVersion(bool IsThree)
{
    private static readonly Reply NullOfThree = new("_\r\n"u8.ToArray());
    private static readonly Reply NullBulk = Reply.Header('$', -1);

    public int Number => IsThree ? 3 : 2;

    public Reply Null => IsThree ? NullOfThree : NullBulk;

    public Reply NullArray => IsThree ? NullOfThree : Reply.Header('*', -1);

    public Reply BulkOrNull(byte[]? value) => value is null ? Null : Reply.Bulk(value);

    public Reply Double(double number) =>
        IsThree ? new Reply(Encoding.ASCII.GetBytes($",{Score.Format(number)}\r\n")) : Score.Format(number);

    /// <param name="array">An array without repetitions.</param>
    public Reply Set(Reply array) => IsThree ? new((byte[])[(byte)'~', .. array.Bytes.Span[1..]]) : array;

    /// <param name="items">Keys and values in turn.</param>
    public Reply Map(params IReadOnlyList<Reply> items) =>
        IsThree ? Reply.Join([Reply.Header('%', items.Count / 2), .. items]) : Reply.Array(items);

    public Reply Push(params IReadOnlyList<Reply> items) => Reply.Join([Reply.Header(IsThree ? '>' : '*', items.Count), .. items]);
}
