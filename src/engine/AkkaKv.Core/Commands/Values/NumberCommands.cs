using System.Globalization;
using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

internal static class NumberCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Write("incr", 2, static (key, _) => Increment(key, 1)),
        KeyCommand.Write("decr", 2, static (key, _) => Increment(key, -1)),
        KeyCommand.Write("incrby", 3, static (key, request) => Increment(key, request.Integer(2))),
        KeyCommand.Write("decrby", 3, static (key, request) => request.Integer(2) is > long.MinValue and var amount
            ? Increment(key, -amount)
            : throw new RedisException("ERR decrement would overflow")),
        KeyCommand.Write("incrbyfloat", 3, IncrementByFloat),
    ];

    public static long Add(long left, long right) =>
        (Int128)left + right == left + right ? left + right : throw new RedisException("ERR increment or decrement would overflow");

    /// <summary>Redis adds with 64 bits of mantissa and prints 17 decimals, so 0.1 + 0.2 is 0.3. So does a decimal.</summary>
    public static string AddFloats(ReadOnlySpan<byte> present, ReadOnlySpan<byte> amount)
    {
        (double left, double right) = (Score.Parse(present), Score.Parse(amount));
        if (!double.IsFinite(left + right))
            throw new RedisException("ERR increment would produce NaN or Infinity");
        CultureInfo culture = CultureInfo.InvariantCulture;
        if (Math.Abs(left) + Math.Abs(right) >= 1e28)
            return (left + right).ToString("F0", culture);
        decimal sum = decimal.Parse(present, Score.Style, culture) + decimal.Parse(amount, Score.Style, culture);
        return Math.Round(sum, 17, MidpointRounding.ToEven).ToString("0.#################", culture);
    }

    private static Reply Increment(KeyState key, long amount)
    {
        long number = 0;
        if (key.Value is not null && !Request.TryParseInteger(key.String.Span, out number))
            throw RedisException.NotInteger;
        number = Add(number, amount);

        // A number that SET has written stays a string: if two leaders turned it into a counter, it would count twice.
        if (key.Value?.Counter is { } counter)
            key.Set(StoredValue.Of(counter.CountedTo(number), key.Value.ExpiresAt));
        else if (key.Value is null)
            key.Set(StoredValue.Of(Item.CounterOf(number), expiresAt: null));
        else
            key.SetString(Request.Digits(number));
        return number;
    }

    private static Reply IncrementByFloat(KeyState key, Request request)
    {
        string sum = AddFloats(key.Value is null ? "0"u8 : key.String.Span, request[2]);
        key.SetString(Encoding.ASCII.GetBytes(sum));
        return sum;
    }
}
