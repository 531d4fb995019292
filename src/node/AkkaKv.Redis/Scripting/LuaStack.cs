using System.Text;
using KeraLua;
using static AkkaKv.Redis.Scripting.LuaInterop;

namespace AkkaKv.Redis.Scripting;

/// <summary>The stack of an interpreter or of a coroutine. All access is raw, so that Lua raises no error.</summary>
internal readonly unsafe struct LuaStack(nint state)
{
    public const int Registry = (int)LuaRegistry.Index;

    public nint Handle => state;

    public int GetTop() => lua_gettop(state);

    public void SetTop(int index) => lua_settop(state, index);

    public void Pop(int count) => lua_settop(state, -count - 1);

    /// <summary>Moves the top value to this index.</summary>
    public void Insert(int index) => lua_rotate(state, index, 1);

    public bool CheckStack(int slots) => lua_checkstack(state, slots) != 0;

    public LuaType Type(int index) => lua_type(state, index);

    public bool ToBoolean(int index) => lua_toboolean(state, index) != 0;

    public double ToNumber(int index) => lua_tonumberx(state, index, 0);

    public nint AddressAt(int index) => lua_topointer(state, index);

    /// <summary>Valid while Lua refers to the string. Empty for other types.</summary>
    public ReadOnlySpan<byte> BytesAt(int index)
    {
        nuint length = 0;
        byte* bytes = Type(index) == LuaType.String ? lua_tolstring(state, index, &length) : null;
        return new(bytes, (int)length);
    }

    public void PushNil() => lua_pushnil(state);

    /// <summary>The value of cjson.null.</summary>
    public void PushNull() => lua_pushlightuserdata(state, 0);

    /// <summary>As the result of a host function: suspend the run, and then call the function again.</summary>
    public void PushAgain() => lua_pushlightuserdata(state, 1);

    public void PushBoolean(bool value) => lua_pushboolean(state, value ? 1 : 0);

    public void PushNumber(double number) => lua_pushnumber(state, number);

    public void PushInteger(long number) => lua_pushinteger(state, number);

    public void PushBytes(ReadOnlySpan<byte> bytes) => lua_pushlstring(state, bytes, (nuint)bytes.Length);

    public void PushString(string text) => PushBytes(Encoding.UTF8.GetBytes(text));

    public void PushCopy(int index) => lua_pushvalue(state, index);

    public void CreateTable(int elements, int fields) => lua_createtable(state, elements, fields);

    public LuaType RawGet(int table) => lua_rawget(state, table);

    public LuaType RawGetInteger(int table, long index) => lua_rawgeti(state, table, index);

    /// <param name="table">Not relative to the top.</param>
    public LuaType RawGetField(int table, ReadOnlySpan<byte> name)
    {
        PushBytes(name);
        return RawGet(table);
    }

    /// <summary>The key must be neither nil nor NaN.</summary>
    public void RawSet(int table) => lua_rawset(state, table);

    public void RawSetInteger(int table, long index) => lua_rawseti(state, table, index);

    /// <summary>Its order differs between interpreters. See <see cref="LuaKeys"/>.</summary>
    public bool Next(int table) => lua_next(state, table) != 0;

    public void CollectGarbage() => _ = lua_gc(state, LuaGC.Collect);
}
