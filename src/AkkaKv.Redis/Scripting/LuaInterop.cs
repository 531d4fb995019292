using System.Runtime.InteropServices;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>What KeraLua lacks. It copies a string at each access, which would make a loop over its matches quadratic.</summary>
internal static unsafe partial class LuaInterop
{
    private const string Library = "lua54";

    /// <summary>Valid while Lua refers to the string. Empty for other types than strings and numbers.</summary>
    public static ReadOnlySpan<byte> BytesAt(this Lua lua, int index) => new(ToText(lua.Handle, index, out nuint length), (int)length);

    public static void PushBytes(this Lua lua, ReadOnlySpan<byte> bytes) => PushText(lua.Handle, bytes, (nuint)bytes.Length);

    /// <summary>Keeps the hook that Lua has set, and changes the instructions between its calls. Lua allows that at any moment.</summary>
    public static void SetHookCount(this Lua lua, int count) => SetHook(lua.Handle, GetHook(lua.Handle), (int)LuaHookMask.Count, count);

    [LibraryImport(Library, EntryPoint = "lua_gethook")]
    private static partial nint GetHook(nint state);

    [LibraryImport(Library, EntryPoint = "lua_sethook")]
    private static partial void SetHook(nint state, nint hook, int mask, int count);

    [LibraryImport(Library, EntryPoint = "lua_tolstring")]
    private static partial byte* ToText(nint state, int index, out nuint length);

    [LibraryImport(Library, EntryPoint = "lua_pushlstring")]
    private static partial byte* PushText(nint state, ReadOnlySpan<byte> bytes, nuint length);
}
