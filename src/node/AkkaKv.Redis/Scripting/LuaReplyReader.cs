using System.Globalization;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>Makes a value of Lua from the reply of a command, by the conversion rules of Redis.</summary>
internal ref struct LuaReplyReader(LuaStack lua, ReadOnlySpan<byte> reply, LuaLimits limits)
{
    private ReadOnlySpan<byte> _rest = reply;

    public void Push()
    {
        limits.Step(lua);
        if (!lua.CheckStack(4))
            throw new LuaException("stack overflow");
        char type = (char)_rest[0];
        ReadOnlySpan<byte> line = Take(_rest.IndexOf((byte)'\r'))[1..];
        long number = type is ':' or '$' or '*' or '%' or '~' ? long.Parse(line, CultureInfo.InvariantCulture) : 0;
        switch (type)
        {
            case ':': lua.PushNumber(number); break;
            case '_': lua.PushNil(); break;
            case '$' or '*' when number < 0: lua.PushBoolean(false); break;
            case '$': lua.PushBytes(Take((int)number)); break;
            case '*': PushArray((int)number); break;
            default: PushTagged(type, line, (int)number); break;
        }
    }

    private void PushArray(int count)
    {
        lua.CreateTable(count, 0);
        for (int index = 1; index <= count; index++)
        {
            Push();
            lua.RawSetInteger(-2, index);
        }
    }

    private void PushTagged(char type, ReadOnlySpan<byte> line, int count)
    {
        lua.CreateTable(0, 1);
        lua.PushBytes(type switch { '-' => "err"u8, ',' => "double"u8, '%' => "map"u8, '~' => "set"u8, _ => "ok"u8 });
        switch (type)
        {
            case ',': lua.PushNumber(Score.Parse(line)); break;
            case '%' or '~': PushMap(count, hasValues: type == '%'); break;
            default: lua.PushBytes(line); break;
        }

        lua.RawSet(-3);
    }

    private void PushMap(int count, bool hasValues)
    {
        lua.CreateTable(0, count);
        for (int pair = 0; pair < count; pair++)
        {
            Push();
            if (hasValues)
                Push();
            else
                lua.PushBoolean(true);
            lua.RawSet(-3);
        }
    }

    private ReadOnlySpan<byte> Take(int length)
    {
        ReadOnlySpan<byte> taken = _rest[..length];
        _rest = _rest[(length + 2)..];
        return taken;
    }
}
