using System.Globalization;
using System.Text;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Values;

internal static class NumberCommands
{
    private const NumberStyles Float = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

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

    private static Reply Increment(KeyState key, long amount)
    {
        long number = 0;
        if (key.Value is not null && !Request.TryParseInteger(key.String.Span, out number))
            throw RedisException.NotInteger;
        number = Add(number, amount);
        key.SetString(Request.Digits(number));
        return number;
    }

    // Redis adds with 64 bits of mantissa and prints 17 decimals, so 0.1 + 0.2 is 0.3. A decimal does that too, within its range.
    private static Reply IncrementByFloat(KeyState key, Request request)
    {
        ReadOnlySpan<byte> present = key.Value is null ? "0"u8 : key.String.Span;
        (double left, double right) = (FloatOf(present), FloatOf(request[2]));
        if (!double.IsFinite(left + right))
            throw new RedisException("ERR increment would produce NaN or Infinity");
        CultureInfo culture = CultureInfo.InvariantCulture;
        string sum = Math.Abs(left) + Math.Abs(right) < 1e28
            ? (decimal.Parse(present, Float, culture) + decimal.Parse(request[2], Float, culture)).ToString("0.#################", culture)
            : (left + right).ToString("F0", culture);
        key.SetString(Encoding.ASCII.GetBytes(sum));
        return sum;
    }

    private static double FloatOf(ReadOnlySpan<byte> text) =>
        !text.Contains((byte)0) && double.TryParse(text, Float, CultureInfo.InvariantCulture, out double number) && !double.IsNaN(number)
            ? number
            : throw new RedisException("ERR value is not a valid float");
}
