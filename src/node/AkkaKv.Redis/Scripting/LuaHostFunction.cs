using System.Runtime.InteropServices;

namespace AkkaKv.Redis.Scripting;

/// <summary>A managed function that Lua calls.</summary>
/// <remarks>
/// Lua raises errors by longjmp, which must not cross a managed frame. So the function's allocations never fail, and it leaves its own
/// error in a to-be-closed value. Lua closes that after the return, and sandbox.lua then raises the error.
/// </remarks>
internal sealed class LuaHostFunction : IDisposable
{
    /// <summary>In place of a number of results: the top of the stack is an error to raise.</summary>
    public const int Raises = -1;

    private const int FirstUpvalue = LuaStack.Registry - 1;

    private readonly LuaLimits _limits;
    private readonly Func<LuaStack, int> _body;
    private GCHandle<LuaHostFunction> _self;

    /// <param name="body">Finds its arguments on the stack, pushes its results, and returns their number.</param>
    public LuaHostFunction(LuaLimits limits, Func<LuaStack, int> body) => (_limits, _body, _self) = (limits, body, new(this));

    public unsafe void Push(LuaStack lua)
    {
        LuaInterop.lua_pushlightuserdata(lua.Handle, GCHandle<LuaHostFunction>.ToIntPtr(_self));
        LuaInterop.lua_pushcclosure(lua.Handle, &Enter, upvalues: 1);
    }

    public void Dispose() => _self.Dispose();

    [UnmanagedCallersOnly]
    private static int Enter(nint state)
    {
        var lua = new LuaStack(state);
        LuaHostFunction function = GCHandle<LuaHostFunction>.FromIntPtr(lua.AddressAt(FirstUpvalue)).Target;
        LuaLimits limits = function._limits;
        limits.Heap.MayRefuse = false;
        int results = limits.IsStopped ? 0 : function.Run(lua);
        if (limits.IsStopped)
            results = Fail(lua, "the script was stopped");
        if (results == Raises)
            results = RaiseAfterReturn(lua);
        limits.Heap.MayRefuse = true;
        return results;
    }

    private static int Fail(LuaStack lua, string message)
    {
        lua.SetTop(0);
        lua.PushString(message);
        return Raises;
    }

    private static int RaiseAfterReturn(LuaStack lua)
    {
        lua.RawGetField(LuaStack.Registry, "pending_error"u8);
        lua.PushCopy(-2);
        lua.RawSetInteger(-2, 1);
        LuaInterop.lua_toclose(lua.Handle, -1);
        return 0;
    }

    private int Run(LuaStack lua)
    {
        try
        {
            return _body(lua);
        }
        catch (LuaException error)
        {
            return Fail(lua, error.Message);
        }
        catch (Exception failure)
        {
            // It must not cross native frames. The interpreter throws it after the run.
            _limits.Stop(failure);
            return 0;
        }
    }
}
