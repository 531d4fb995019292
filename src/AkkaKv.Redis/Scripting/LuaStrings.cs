using System.Runtime.InteropServices;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>Strings as spans. KeraLua copies a string at each access, which would make a loop over its matches quadratic.</summary>
internal static unsafe partial class LuaStrings
{
    private const string Library = "lua54";

    /// <summary>Valid while Lua refers to the string. Empty for other types than strings and numbers.</summary>
    public static ReadOnlySpan<byte> BytesAt(this Lua lua, int index) => new(ToText(lua.Handle, index, out nuint length), (int)length);

    public static void PushBytes(this Lua lua, ReadOnlySpan<byte> bytes) => PushText(lua.Handle, bytes, (nuint)bytes.Length);

    [LibraryImport(Library, EntryPoint = "lua_tolstring")]
    private static partial byte* ToText(nint state, int index, out nuint length);

    [LibraryImport(Library, EntryPoint = "lua_pushlstring")]
    private static partial byte* PushText(nint state, ReadOnlySpan<byte> bytes, nuint length);
}
