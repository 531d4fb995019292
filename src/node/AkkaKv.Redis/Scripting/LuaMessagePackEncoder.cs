using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>cmsgpack.pack. Each value has its shortest form in the specification of MessagePack.</summary>
internal readonly struct LuaMessagePackEncoder(LuaStack lua, LuaLimits limits, LuaKeys keys, LuaBuffer<byte> output)
{
    // Deeper tables are packed as nil, so a cycle ends.
    private const int DepthMax = 16;

    public int Encode()
    {
        int count = lua.GetTop();
        if (count == 0)
            throw new LuaException("bad argument #0 to 'pack' (MessagePack pack needs input.)");
        for (int value = 1; value <= count; value++)
            Write(value, depth: 0);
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
            case LuaType.Boolean: Append(lua.ToBoolean(value) ? 0xC3 : 0xC2); break;
            case LuaType.Table when depth < DepthMax: WriteTable(value, depth); break;
            default: Append(0xC0); break;
        }
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        if (text.Length is >= 32 and <= byte.MaxValue)
            Append(0xD9, text.Length, bytes: 1);
        else
            WriteHeader(text.Length, shortCode: 0xA0, shortLimit: 32, longCode: 0xDA);
        output.Add(lua, text);
    }

    private void WriteNumber(double number)
    {
        if (double.IsInteger(number) && number is >= long.MinValue and < long.MaxValue)
            WriteInteger((long)number);
        else if ((float)number == number)
            Append(0xCA, BitConverter.SingleToInt32Bits((float)number), bytes: 4);
        else
            Append(0xCB, BitConverter.DoubleToInt64Bits(number), bytes: 8);
    }

    private void WriteInteger(long whole)
    {
        int power = whole switch
        {
            >= sbyte.MinValue and <= byte.MaxValue => 0,
            >= short.MinValue and <= ushort.MaxValue => 1,
            >= int.MinValue and <= uint.MaxValue => 2,
            _ => 3,
        };
        if (whole is >= -32 and <= sbyte.MaxValue)
            Append((int)whole);
        else
            Append((whole < 0 ? 0xD0 : 0xCC) + power, whole, bytes: 1 << power);
    }

    private void WriteTable(int table, int depth)
    {
        int top = lua.GetTop();
        limits.Descend(lua, depth);
        if (keys.ShapeOfArray(lua, table) is var (count, largest) && count == largest)
            WriteArray(table, count, depth);
        else
            WriteMap(table, depth);
        lua.SetTop(top);
    }

    private void WriteArray(int table, int count, int depth)
    {
        WriteHeader(count, shortCode: 0x90, shortLimit: 16, longCode: 0xDC);
        for (int index = 1; index <= count; index++)
        {
            lua.RawGetInteger(table, index);
            Write(lua.GetTop(), depth + 1);
            lua.Pop(1);
        }
    }

    private void WriteMap(int table, int depth)
    {
        (int first, int end) = keys.Sort(lua, table);
        WriteHeader(end - first, shortCode: 0x80, shortLimit: 16, longCode: 0xDE);
        for (int at = first; at < end; at++)
        {
            keys.PushEntry(lua, table, at);
            Write(lua.GetTop() - 1, depth + 1);
            Write(lua.GetTop(), depth + 1);
            lua.Pop(2);
        }

        keys.Release(first);
    }

    private void WriteHeader(int length, int shortCode, int shortLimit, int longCode)
    {
        if (length < shortLimit)
            Append(shortCode + length);
        else if (length <= ushort.MaxValue)
            Append(longCode, length, bytes: 2);
        else
            Append(longCode + 1, length, bytes: 4);
    }

    private void Append(int code, long number = 0, int bytes = 0)
    {
        output.Add(lua, (byte)code);
        for (int shift = 8 * (bytes - 1); shift >= 0; shift -= 8)
            output.Add(lua, (byte)(number >> shift));
    }
}
