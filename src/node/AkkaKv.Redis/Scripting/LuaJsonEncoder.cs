using System.Buffers;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>cjson.encode. System.Text.Json would escape other characters, and replace bytes that are not UTF-8.</summary>
internal readonly struct LuaJsonEncoder(LuaStack lua, LuaLimits limits, LuaKeys keys, LuaBuffer<byte> output)
{
    // The arguments of the host function: the value, and the settings of cjson.lua.
    private const int Value = 1;
    private const int DepthMax = 2;
    private const int Digits = 3;
    private const int InvalidNumbers = 4;
    private const int ConvertsSparse = 5;
    private const int SparseRatio = 6;
    private const int SafeLength = 7;

    private static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(static code => (byte)code), .. "\"\\/\x7f"u8]);

    public int Encode()
    {
        Write(Value, depth: 1);
        lua.PushBytes(output.Items);
        return 1;
    }

    private void Write(int value, int depth)
    {
        limits.Step(lua);
        switch (lua.Type(value))
        {
            case LuaType.String: WriteString(lua.BytesAt(value)); break;
            case LuaType.Number: WriteNumber(lua.ToNumber(value)); break;
            case LuaType.Boolean: output.Add(lua, lua.ToBoolean(value) ? "true"u8 : "false"u8); break;
            case LuaType.Nil or LuaType.LightUserData: output.Add(lua, "null"u8); break;
            case LuaType.Table: WriteTable(value, depth); break;
            default: throw Refusal(value, "type not supported");
        }
    }

    private void WriteTable(int table, int depth)
    {
        if (depth > lua.ToNumber(DepthMax))
            throw new LuaException($"Cannot serialise, excessive nesting ({depth})");
        limits.Descend(lua, depth);
        if (keys.ShapeOfArray(lua, table) is not ( > 0 and var count, var length))
            WriteObject(table, depth);
        else if (length <= lua.ToNumber(SafeLength) || lua.ToNumber(SparseRatio) <= 0 || length <= count * lua.ToNumber(SparseRatio))
            WriteArray(table, length, depth);
        else
            WriteObject(lua.ToBoolean(ConvertsSparse) ? table : throw Refusal(table, "excessively sparse array"), depth);
    }

    private void WriteArray(int table, double length, int depth)
    {
        int top = lua.GetTop();
        for (long index = 1; index <= length; index++)
        {
            Append(index == 1 ? '[' : ',');
            lua.RawGetInteger(table, index);
            Write(top + 1, depth + 1);
            lua.SetTop(top);
        }

        Append(']');
    }

    private void WriteObject(int table, int depth)
    {
        (int first, int end) = keys.Sort(lua, table);
        int top = lua.GetTop();
        Append('{');
        for (int at = first; at < end; at++)
        {
            if (at > first)
                Append(',');
            keys.PushEntry(lua, table, at);
            WriteName(top + 1);
            Append(':');
            Write(top + 2, depth + 1);
            lua.SetTop(top);
        }

        Append('}');
        keys.Release(first);
    }

    private void WriteName(int key)
    {
        if (lua.Type(key) == LuaType.String)
        {
            WriteString(lua.BytesAt(key));
            return;
        }

        Append('"');
        WriteNumber(lua.Type(key) == LuaType.Number ? lua.ToNumber(key) : throw Refusal(key, "table key must be a number or string"));
        Append('"');
    }

    private void WriteNumber(double number)
    {
        if (!double.IsFinite(number) && !lua.ToBoolean(InvalidNumbers))
            throw new LuaException("Cannot serialise number: must not be NaN or Inf");
        int digits = Math.Clamp((int)lua.ToNumber(Digits), 1, LuaNumbers.AllDigits);
        if (!double.IsFinite(number) && lua.BytesAt(InvalidNumbers).SequenceEqual("null"u8))
            output.Add(lua, "null"u8);
        else
            output.Add(lua, LuaNumbers.Format(number, digits, stackalloc byte[LuaNumbers.TextBytesMax]));
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        ReadOnlySpan<byte> hex = "0123456789abcdef"u8;
        Append('"');
        for (int at; (at = text.IndexOfAny(Escaped)) >= 0; text = text[(at + 1)..])
        {
            output.Add(lua, text[..at]);
            Append('\\');
            if (LuaJsonDecoder.EscapedBytes.IndexOf(text[at]) is >= 0 and var known)
                output.Add(lua, LuaJsonDecoder.EscapeLetters[known]);
            else
                output.Add(lua, [(byte)'u', (byte)'0', (byte)'0', hex[text[at] >> 4], hex[text[at] & 15]]);
        }

        output.Add(lua, text);
        Append('"');
    }

    private void Append(char mark) => output.Add(lua, (byte)mark);

    private LuaException Refusal(int value, string reason) =>
        new($"Cannot serialise {(lua.Type(value) == LuaType.LightUserData ? "userdata" : $"{lua.Type(value)}".ToLowerInvariant())}: "
            + reason);
}
