using AkkaKv.Commands.Protocol;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>Makes the reply of a script from its value, by the conversion rules of Redis.</summary>
/// <param name="hasBooleans">The script has chosen RESP3, so false does not mean null.</param>
internal sealed class LuaReplyWriter(LuaStack lua, RespVersion resp, bool hasBooleans, int bytesMax, LuaLimits limits, LuaKeys keys)
{
    private const int DepthMax = 200;

    private readonly RespWriter _output = new(capacity: 64);
    private int _depth;

    /// <summary>As C prints it with %.17g.</summary>
    public static ReadOnlySpan<byte> TextOf(double number, Span<byte> buffer) =>
        double.IsNaN(number) ? "nan"u8 : LuaNumbers.Format(number, LuaNumbers.AllDigits, buffer);

    /// <summary>Takes the value from the top of the stack.</summary>
    /// <exception cref="RedisException">The reply is too large.</exception>
    public Reply Pop()
    {
        Write();
        return new(_output.Written);
    }

    // As a cast of C on x64.
    private static long IntegerOf(double number) => Math.Abs(number) < long.MaxValue ? (long)number : long.MinValue;

    private void Write()
    {
        if (++_depth > DepthMax || !lua.CheckStack(6))
            throw TooLarge();
        int top = lua.GetTop();
        switch (lua.Type(top))
        {
            case LuaType.String: _output.Bulk(TopText()); break;
            case LuaType.Number: Append(IntegerOf(lua.ToNumber(top))); break;
            case LuaType.Boolean when hasBooleans && resp.IsThree: WriteLine('#', lua.ToBoolean(top) ? "t"u8 : "f"u8); break;
            case LuaType.Boolean when hasBooleans || lua.ToBoolean(top): Append(lua.ToBoolean(top) ? 1 : 0); break;
            case LuaType.Table: WriteTable(top); break;
            default: Append(resp.Null); break;
        }

        if (_output.Written.Length > bytesMax)
            throw TooLarge();
        lua.SetTop(top - 1);
        _depth--;
    }

    private void WriteTable(int table)
    {
        // A small table may contain another one many times.
        limits.Step(lua);
        if (TryPush(table, "err"u8, LuaType.String))
            WriteLine('-', TopText().TrimEnd("\r\n"u8));
        else if (TryPush(table, "ok"u8, LuaType.String))
            WriteLine('+', TopText());
        else if (TryPush(table, "double"u8, LuaType.Number))
            WriteNumber(',', TextOf(lua.ToNumber(-1), stackalloc byte[LuaNumbers.TextBytesMax]));
        else if (TryPush(table, "big_number"u8, LuaType.String))
            WriteNumber('(', TopText());
        else if (TryPush(table, "map"u8, LuaType.Table))
            WriteMap(table + 1, hasValues: true);
        else if (TryPush(table, "set"u8, LuaType.Table))
            WriteMap(table + 1, hasValues: false);
        else if (TryPush(table, "verbatim_string"u8, LuaType.Table) && TryPush(table + 1, "string"u8, LuaType.String))
            _output.Bulk(TopText());
        else
            WriteArray(table);
    }

    // An array ends at its first nil.
    private void WriteArray(int table)
    {
        int count = 0;
        for (; lua.RawGetInteger(table, count + 1) != LuaType.Nil; count++)
            lua.Pop(1);
        _output.Header('*', count);
        for (int index = 1; index <= count; index++)
        {
            lua.RawGetInteger(table, index);
            Write();
        }
    }

    private void WriteMap(int table, bool hasValues)
    {
        (int first, int end) = keys.Sort(lua, table);
        (int count, int top) = (end - first, lua.GetTop());
        _output.Header(!resp.IsThree ? '*' : hasValues ? '%' : '~', hasValues && !resp.IsThree ? 2 * count : count);
        for (int at = first; at < end; at++)
        {
            keys.PushEntry(lua, table, at);
            lua.PushCopy(-2);
            Write();
            if (hasValues)
                Write();
            lua.SetTop(top);
        }

        keys.Release(first);
    }

    private void WriteNumber(char type, ReadOnlySpan<byte> text)
    {
        if (resp.IsThree)
            WriteLine(type, text);
        else
            _output.Bulk(text);
    }

    // A line break would let a script forge further replies.
    private void WriteLine(char type, ReadOnlySpan<byte> text)
    {
        Span<byte> line = (byte[])[(byte)type, .. text];
        line.Replace((byte)'\r', (byte)' ');
        line.Replace((byte)'\n', (byte)' ');
        _output.Append(line);
        _output.Append("\r\n"u8);
    }

    private bool TryPush(int table, ReadOnlySpan<byte> field, LuaType type)
    {
        if (lua.RawGetField(table, field) == type)
            return true;
        lua.Pop(1);
        return false;
    }

    private ReadOnlySpan<byte> TopText() => lua.BytesAt(-1) is var text && text.Length <= bytesMax ? text : throw TooLarge();

    private void Append(Reply reply) => _output.Append(reply.Bytes.Span);

    private RedisException TooLarge() => RedisException.TooMuchWork(
        $"the reply of a script must have at most {bytesMax} bytes and {DepthMax} levels. Nothing was changed.");
}
