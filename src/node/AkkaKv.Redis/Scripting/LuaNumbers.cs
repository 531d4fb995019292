using System.Globalization;
using System.Text;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>Converts between numbers and text as Lua 5.1 does, which uses printf, strtod and strtoul of C.</summary>
internal static class LuaNumbers
{
    public const int TextBytesMax = 32;

    /// <summary>The digits of tostring and of a concatenation.</summary>
    public const int ShortDigits = 14;

    /// <summary>The digits of a command's argument.</summary>
    public const int AllDigits = 17;

    private static readonly string[] Formats = [.. Enumerable.Range(0, AllDigits + 1).Select(static digits => $"g{digits}")];

    private static ReadOnlySpan<byte> Spaces => " \t\n\v\f\r"u8;

    /// <summary>As %g with this number of digits.</summary>
    public static ReadOnlySpan<byte> Format(double number, int digits, Span<byte> buffer)
    {
        if (!double.IsFinite(number))
            return (double.IsNaN(number) ? "-nan"u8 : "-inf"u8)[(double.IsNegative(number) ? 0 : 1)..];
        bool isShortInteger = digits >= ShortDigits && Math.Abs(number) is >= 1 and < 1e14 && double.IsInteger(number);
        _ = isShortInteger
            ? ((long)number).TryFormat(buffer, out int length, provider: CultureInfo.InvariantCulture)
            : number.TryFormat(buffer, out length, Formats[digits], CultureInfo.InvariantCulture);
        return buffer[..length];
    }

    /// <summary>As strtod, without leading space.</summary>
    /// <returns>The bytes of the number at the start of the text; 0 without one.</returns>
    public static int Read(ReadOnlySpan<byte> text, out double number)
    {
        int sign = SignBytes(text);
        ReadOnlySpan<byte> rest = text[sign..];
        (int length, number) = rest switch
        {
            _ when StartsWith(rest, "0x"u8) && ReadHexadecimal(rest[2..]) is ( > 0 and var bytes, var value) => (2 + bytes, value),
            [<= (byte)'9', ..] => ReadDecimal(rest),
            _ when StartsWith(rest, "inf"u8) => (StartsWith(rest, "infinity"u8) ? 8 : 3, double.PositiveInfinity),
            _ => (StartsWith(rest, "nan"u8) ? 3 : 0, double.NaN),
        };
        number = Math.CopySign(number, text is [(byte)'-', ..] ? -1 : 1);
        return length == 0 ? 0 : sign + length;
    }

    /// <summary>A host function: the text of a number, and any other value unchanged.</summary>
    public static int ToText(LuaStack lua)
    {
        lua.SetTop(1);
        if (lua.Type(1) == LuaType.Number)
            lua.PushBytes(Format(lua.ToNumber(1), ShortDigits, stackalloc byte[TextBytesMax]));
        return 1;
    }

    /// <summary>The host function tonumber. Its result is a float or nil.</summary>
    public static int ToNumber(LuaStack lua)
    {
        int radix = lua.Type(2) is LuaType.None or LuaType.Nil ? 10 : (int)lua.ToNumber(2);
        if ((radix == 10 ? NumberOf(lua) : UnsignedOf(lua, radix)) is { } number)
            lua.PushNumber(number);
        else
            lua.PushNil();
        return 1;
    }

    private static double? NumberOf(LuaStack lua)
    {
        if (lua.Type(1) == LuaType.Number)
            return lua.ToNumber(1);
        ReadOnlySpan<byte> text = lua.BytesAt(1).Trim(Spaces);
        return !text.IsEmpty && Read(text, out double number) == text.Length ? number : null;
    }

    // strtoul saturates, and negates modulo 2^64.
    private static double? UnsignedOf(LuaStack lua, int radix)
    {
        if (lua.Type(1) is not (LuaType.String or LuaType.Number))
            throw new LuaException("bad argument #1 to 'tonumber' (string expected)");
        if (radix is < 2 or > 36)
            throw new LuaException("bad argument #2 to 'tonumber' (base out of range)");
        ReadOnlySpan<byte> text = lua.BytesAt(-ToText(lua)).Trim(Spaces);
        ReadOnlySpan<byte> digits = text[SignBytes(text)..];
        digits = radix == 16 && StartsWith(digits, "0x"u8) ? digits[2..] : digits;
        UInt128 whole = 0;
        foreach (byte digit in digits)
        {
            if (ValueOf(digit) >= radix)
                return null;
            whole = whole > ulong.MaxValue ? whole : (whole * (uint)radix) + ValueOf(digit);
        }

        return digits.IsEmpty ? null : whole > ulong.MaxValue ? ulong.MaxValue : text[0] == '-' ? 0 - (ulong)whole : (ulong)whole;
    }

    private static (int Length, double Number) ReadDecimal(ReadOnlySpan<byte> text)
    {
        int whole = DigitBytes(text);
        int length = text[whole..] is [(byte)'.', .. var fraction] ? whole + 1 + DigitBytes(fraction) : whole;
        if (whole == 0 && length <= 1)
            return (0, 0);
        length += ExponentBytes(text[length..], 'e');
        return (length, length == whole && whole <= AllDigits
            ? long.Parse(text[..length], CultureInfo.InvariantCulture)
            : double.Parse(text[..length], NumberStyles.Float, CultureInfo.InvariantCulture));
    }

    private static (int Length, double Number) ReadHexadecimal(ReadOnlySpan<byte> text)
    {
        (long mantissa, double exponent, int at, bool isFraction) = (0, 0, 0, false);
        for (; at < text.Length && (ValueOf(text[at]) < 16 || (text[at] == '.' && !isFraction)); at++)
        {
            // Digits beyond the precision only decide the rounding.
            if (text[at] == '.')
                isFraction = true;
            else if (mantissa < 1L << 59)
                (mantissa, exponent) = ((mantissa * 16) + ValueOf(text[at]), exponent - (isFraction ? 4 : 0));
            else
                (mantissa, exponent) = (mantissa | (text[at] == '0' ? 0L : 1L), exponent + (isFraction ? 0 : 4));
        }

        int suffix = ExponentBytes(text[at..], 'p');
        exponent += suffix == 0 ? 0 : double.Parse(text.Slice(at + 1, suffix - 1), CultureInfo.InvariantCulture);
        return (at == (isFraction ? 1 : 0) ? 0 : at + suffix, Math.ScaleB(mantissa, (int)exponent));
    }

    private static int ExponentBytes(ReadOnlySpan<byte> text, char letter) =>
        text is [var first, .. var rest] && (first | ' ') == letter && DigitBytes(rest[SignBytes(rest)..]) is > 0 and var digits
            ? 1 + SignBytes(rest) + digits
            : 0;

    private static int SignBytes(ReadOnlySpan<byte> text) => text is [(byte)'+' or (byte)'-', ..] ? 1 : 0;

    private static int DigitBytes(ReadOnlySpan<byte> text) =>
        text.IndexOfAnyExceptInRange((byte)'0', (byte)'9') is >= 0 and var end ? end : text.Length;

    private static uint ValueOf(byte digit) =>
        (uint)(char.IsAsciiDigit((char)digit) ? digit - '0' : char.IsAsciiLetter((char)digit) ? (digit | ' ') - 'a' + 10 : int.MaxValue);

    private static bool StartsWith(ReadOnlySpan<byte> text, ReadOnlySpan<byte> word) =>
        text.Length >= word.Length && Ascii.EqualsIgnoreCase(text[..word.Length], word);
}
