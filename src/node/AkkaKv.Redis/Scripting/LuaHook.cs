using System.Runtime.InteropServices;
using KeraLua;
using static AkkaKv.Redis.Scripting.LuaInterop;

namespace AkkaKv.Redis.Scripting;

/// <summary>Checks the limits after a number of instructions, and suspends a run that must move or stop.</summary>
/// <remarks>Lua cannot yield inside a function of C, so the sandbox lets none of them call a script's code, except pcall.</remarks>
internal static unsafe class LuaHook
{
    private const int InstructionsMax = 200;
    private const int InstructionsMin = 12;
    private const long ComparedBytesMax = 64 << 20;

    public static void Install(LuaStack lua) => Set(lua.Handle, InstructionsMax);

    /// <summary>A host function of a script's own coroutine. That always has the lowest count.</summary>
    public static int InstallInCoroutine(LuaStack lua)
    {
        Set(lua.AddressAt(1), InstructionsMin);
        return 1;
    }

    /// <summary>One instruction can compare two strings.</summary>
    public static void AllowFor(LuaStack lua, long stringBytes)
    {
        if (Math.Max(InstructionsMin, ComparedBytesMax / stringBytes) is var count && count < lua_gethookcount(lua.Handle))
            Set(lua.Handle, (int)count);
    }

    private static void Set(nint state, int instructions) => lua_sethook(state, &Check, LuaHookMask.Count, instructions);

    [UnmanagedCallersOnly]
    private static void Check(nint state, nint record)
    {
        nint handle;
        lua_getallocf(state, &handle);
        LuaLimits limits = GCHandle<LuaLimits>.FromIntPtr(handle).Target;
        limits.Heap.MayRefuse = false;

        // In a hook, lua_yieldk returns, and the jump follows the hook's return.
        if ((!limits.MayContinue(new LuaStack(state)) || limits.MustMove) && lua_isyieldable(state) != 0)
            _ = lua_yieldk(state, results: 0, context: 0, continuation: 0);
        limits.Heap.MayRefuse = true;
    }
}
