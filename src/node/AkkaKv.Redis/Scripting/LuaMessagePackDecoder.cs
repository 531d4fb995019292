using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>cmsgpack.unpack: MessagePack without extension types.</summary>
internal ref struct LuaMessagePackDecoder(LuaStack lua, LuaLimits limits)
{
    // The input may announce more than it has.
    private const int ExpectedFieldsMax = 64;

    private ReadOnlySpan<byte> _rest;

    /// <summary>A host function of data, a count and an offset: the offset of the rest or -1, and up to that count of values.</summary>
    public int Decode()
    {
        ReadOnlySpan<byte> data = lua.BytesAt(1);
        (long limit, long offset) = ((long)lua.ToNumber(2), (long)lua.ToNumber(3));
        if (offset < 0 || limit < 0)
            throw new LuaException($"Invalid request to unpack with offset of {offset} and limit of {limit}.");
        if (offset > data.Length)
            throw new LuaException($"Start offset {offset} greater than input length {data.Length}.");
        int count = 0;
        for (_rest = data[(int)offset..]; count < limit && !_rest.IsEmpty; count++)
        {
            limits.Descend(lua, 0);
            Push(depth: 1);
        }

        lua.PushNumber(_rest.IsEmpty ? -1 : data.Length - _rest.Length);
        lua.Insert(-count - 1);
        return count + 1;
    }

    private void Push(int depth)
    {
        limits.Step(lua);
        byte code = Take(1)[0];
        switch (code)
        {
            case < 0x80 or >= 0xE0: lua.PushNumber((sbyte)code); break;
            case < 0x90: PushMap(code - 0x80u, depth); break;
            case < 0xA0: PushArray(code - 0x90u, depth); break;
            case < 0xC0: lua.PushBytes(Take(code - 0xA0u)); break;
            case 0xC0: lua.PushNil(); break;
            case 0xC2 or 0xC3: lua.PushBoolean(code == 0xC3); break;
            case >= 0xC4 and <= 0xC6: lua.PushBytes(Take(Unsigned(1 << (code - 0xC4)))); break;
            case 0xCA: lua.PushNumber(BitConverter.UInt32BitsToSingle((uint)Unsigned(4))); break;
            case 0xCB: lua.PushNumber(BitConverter.UInt64BitsToDouble(Unsigned(8))); break;
            case >= 0xCC and <= 0xCF: lua.PushNumber(Unsigned(1 << (code - 0xCC))); break;
            case >= 0xD0 and <= 0xD3: lua.PushNumber(Signed(1 << (code - 0xD0))); break;
            case >= 0xD9 and <= 0xDB: lua.PushBytes(Take(Unsigned(1 << (code - 0xD9)))); break;
            case 0xDC or 0xDD: PushArray(Unsigned(2 << (code - 0xDC)), depth); break;
            case 0xDE or 0xDF: PushMap(Unsigned(2 << (code - 0xDE)), depth); break;
            default: throw new LuaException("Bad data format in input.");
        }
    }

    // The table grows as in Redis, because the length of an array with nil depends on that.
    private void PushArray(ulong count, int depth)
    {
        limits.Descend(lua, depth);
        lua.CreateTable(0, 0);
        for (long index = 1; index <= (long)count; index++)
        {
            Push(depth + 1);
            lua.RawSetInteger(-2, index);
        }
    }

    private void PushMap(ulong count, int depth)
    {
        limits.Descend(lua, depth);
        lua.CreateTable(0, (int)Math.Min(count, ExpectedFieldsMax));
        for (; count > 0; count--)
        {
            Push(depth + 1);
            if (lua.Type(-1) == LuaType.Nil)
                throw new LuaException("table index is nil");
            if (lua.Type(-1) == LuaType.Number && double.IsNaN(lua.ToNumber(-1)))
                throw new LuaException("table index is NaN");
            Push(depth + 1);
            lua.RawSet(-3);
        }
    }

    private long Signed(int bytes) => (long)Unsigned(bytes) << (64 - (8 * bytes)) >> (64 - (8 * bytes));

    private ulong Unsigned(int bytes)
    {
        ulong number = 0;
        foreach (byte part in Take((ulong)bytes))
            number = (number << 8) | part;
        return number;
    }

    private ReadOnlySpan<byte> Take(ulong length)
    {
        ReadOnlySpan<byte> taken = length <= (ulong)_rest.Length ? _rest[..(int)length] : throw new LuaException("Missing bytes in input.");
        _rest = _rest[taken.Length..];
        return taken;
    }
}
