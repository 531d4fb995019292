using System.Runtime.InteropServices;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>The functions of KeraLua's native library, under the names of Lua's manual. Its wrapper would copy each string.</summary>
/// <remarks>Only a function that never allocates may suppress the transition, because the allocator is managed code.</remarks>
internal static unsafe partial class LuaInterop
{
    private const string Library = "lua54";

    [LibraryImport(Library)]
    public static partial nint lua_newstate(delegate* unmanaged<nint, nint, nuint, nuint, nint> allocate, nint limits);

    [LibraryImport(Library)]
    public static partial void lua_close(nint state);

    [LibraryImport(Library)]
    public static partial void luaL_openlibs(nint state);

    [LibraryImport(Library)]
    public static partial LuaStatus luaL_loadbufferx(nint state, ReadOnlySpan<byte> code, nuint length, ReadOnlySpan<byte> name, nint mode);

    [LibraryImport(Library)]
    public static partial LuaStatus lua_pcallk(nint state, int arguments, int results, int handler, nint context, nint continuation);

    [LibraryImport(Library)]
    public static partial nint lua_newthread(nint state);

    [LibraryImport(Library)]
    public static partial LuaStatus lua_resume(nint state, nint from, int arguments, out int results);

    [LibraryImport(Library)]
    public static partial int lua_isyieldable(nint state);

    [LibraryImport(Library)]
    public static partial int lua_yieldk(nint state, int results, nint context, nint continuation);

    [LibraryImport(Library)]
    public static partial int lua_gc(nint state, LuaGC action);

    [LibraryImport(Library)]
    public static partial int lua_checkstack(nint state, int slots);

    [LibraryImport(Library)]
    public static partial void lua_createtable(nint state, int elements, int fields);

    [LibraryImport(Library)]
    public static partial nint lua_pushlstring(nint state, ReadOnlySpan<byte> bytes, nuint length);

    [LibraryImport(Library)]
    public static partial void lua_pushcclosure(nint state, delegate* unmanaged<nint, int> function, int upvalues);

    [LibraryImport(Library)]
    public static partial void lua_rawset(nint state, int table);

    [LibraryImport(Library)]
    public static partial void lua_rawseti(nint state, int table, long index);

    [LibraryImport(Library)]
    public static partial void lua_toclose(nint state, int index);

    [LibraryImport(Library)]
    public static partial void lua_rotate(nint state, int index, int count);

    [LibraryImport(Library)]
    public static partial int lua_next(nint state, int table);

    [LibraryImport(Library)]
    public static partial void lua_sethook(nint state, delegate* unmanaged<nint, nint, void> hook, LuaHookMask mask, int count);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial nint lua_getallocf(nint state, nint* limits);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial int lua_gethookcount(nint state);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial int lua_gettop(nint state);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_settop(nint state, int index);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial LuaType lua_type(nint state, int index);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial int lua_toboolean(nint state, int index);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial double lua_tonumberx(nint state, int index, nint isNumber);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial byte* lua_tolstring(nint state, int index, nuint* length);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial nint lua_topointer(nint state, int index);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushnil(nint state);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushboolean(nint state, int value);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushnumber(nint state, double number);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushinteger(nint state, long number);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushlightuserdata(nint state, nint address);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial void lua_pushvalue(nint state, int index);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial LuaType lua_rawget(nint state, int table);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial LuaType lua_rawgeti(nint state, int table, long index);
}
