using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Commands.Protocol;
using KeraLua;
using static AkkaKv.Redis.Scripting.LuaInterop;

namespace AkkaKv.Redis.Scripting;

/// <summary>One state of Lua with the sandbox. It runs one script at a time, as a coroutine. See ADR 100.</summary>
/// <remarks>Once a run has a reason to stop, every host function fails, and the hook suspends it. It is never resumed.</remarks>
internal sealed class LuaInterpreter : IDisposable
{
    // The main stack keeps the table that the modules share, and the coroutine of the runs.
    private const int Host = 1;
    private const int Coroutine = 2;

    // The script's number, KEYS and ARGV.
    private const int RunArguments = 3;

    private static readonly (string Name, byte[] Source)[] Modules =
    [
        .. "sandbox base pairs string table math bit struct cjson cmsgpack redis".Split(' ').Select(static name => (name, SourceOf(name))),
    ];

    private readonly ScriptOptions _options;
    private readonly LuaLibraries _libraries;
    private readonly LuaStack _lua;

    // The numbers under which redis.lua keeps the scripts, by SHA-1.
    private readonly Dictionary<string, int> _loaded = new(StringComparer.Ordinal);
    private GCHandle<LuaLimits> _handle;
    private LuaStack _coroutine;
    private Stage _stage;

    public unsafe LuaInterpreter(ScriptOptions options, TimeProvider clock, StrongBox<long> sharedBytes)
    {
        (_options, Limits) = (options, new LuaLimits(options, clock, sharedBytes, bytes => LuaHook.AllowFor(_coroutine, bytes)));
        Commands = new LuaCommands(Limits, options.MessageBytesMax);
        (_libraries, _handle) = (new LuaLibraries(Limits, Commands), new(Limits));
        try
        {
            _lua = new LuaStack(lua_newstate(&Allocate, GCHandle<LuaLimits>.ToIntPtr(_handle)));
        }
        catch (DllNotFoundException)
        {
            _handle.Dispose();
            throw;
        }

        _lua.CreateTable(0, 0);
        ReplaceCoroutine();
        LoadSandbox();
    }

    private enum Stage
    {
        /// <summary>The coroutine has no frames. Its stack has the value of the last script, until the reset.</summary>
        Returned,

        /// <summary>Its stack has the function and the arguments of a run.</summary>
        Prepared,

        /// <summary>It is suspended or has failed, and its stack must not be touched.</summary>
        Started,
    }

    public LuaLimits Limits { get; }

    public LuaCommands Commands { get; }

    private LuaHeap Heap => Limits.Heap;

    public bool CompilesQuickly(Script script) =>
        script.Source.Length <= LuaTranslator.QuickBytesMax || script.Bytecode is not null || _loaded.ContainsKey(script.Sha);

    /// <returns>OK, or the syntax error.</returns>
    public Reply Compile(Script script)
    {
        if (_loaded.ContainsKey(script.Sha))
            return Reply.Ok;
        Limits.Begin(run: null);
        byte[]? bytecode = script.Bytecode;
        _lua.RawGetField(Host, bytecode is null ? "compile"u8 : "load_compiled"u8);
        _lua.PushInteger(_loaded.Count + 1);
        _lua.PushString(script.Sha);
        _lua.PushBytes(bytecode is null ? script.Body : bytecode);
        RequireSuccess(_lua, Invoke(arguments: 3));
        if (_lua.Type(-1) == LuaType.Table)
            return PopReply(_lua, default);
        if (bytecode is null)
            script.KeepBytecode(_lua.BytesAt(-1));
        _lua.Pop(1);
        _loaded.Add(script.Sha, _loaded.Count + 1);
        return Reply.Ok;
    }

    /// <summary>Call <see cref="TryReset"/> after the run, however it ends.</summary>
    /// <exception cref="RedisException">The script does not compile.</exception>
    public void Begin(ScriptRun run)
    {
        if (!_loaded.TryGetValue(run.Script.Sha, out int number))
        {
            Compile(run.Script).UnlessError();
            number = _loaded.Count;
        }

        Limits.Begin(run);
        LuaHook.Install(_coroutine);
        _coroutine.RawGetField(LuaStack.Registry, "run"u8);
        _coroutine.PushInteger(number);
        PushList(run.Keys);
        PushList(run.Arguments);
        _stage = Stage.Prepared;
    }

    /// <summary>Continues the run on this thread.</summary>
    /// <param name="reply">The script's reply, which may be its error.</param>
    /// <returns>False when the run waits for a command, or for a thread of its own.</returns>
    /// <exception cref="RedisException">The script was stopped, so its writes must be discarded.</exception>
    public bool TryFinish(out Reply reply)
    {
        reply = default;
        Limits.Resume();
        if (_stage != Stage.Returned)
            Resume();
        if (_stage != Stage.Returned)
            return false;
        Commands.RequireNoPending();
        try
        {
            Limits.IsRepeatable = true;
            _coroutine.SetTop(1);
            _coroutine.PushCopy(1);
            reply = PopReply(_coroutine, Limits.Run!.Resp);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    /// <summary>Prepares the next run.</summary>
    /// <returns>False when this interpreter must be replaced. That also bounds its compiled scripts.</returns>
    public bool TryReset()
    {
        Limits.End();
        Commands.Reset();
        _libraries.Keys.Clear();
        _lua.SetTop(Coroutine);
        if (_stage == Stage.Returned)
            _coroutine.SetTop(0);
        else
            ReplaceCoroutine();
        if (Heap.Refusal is not null)
            return false;
        if (Heap.Bytes <= LuaHeap.OwnBytes)
            return true;
        _lua.CollectGarbage();
        return Heap.Bytes <= LuaHeap.OwnBytes * 3 / 4;
    }

    public void Dispose()
    {
        if (!_handle.IsAllocated)
            return;
        lua_close(_lua.Handle);
        _libraries.Dispose();
        _handle.Dispose();
    }

    [UnmanagedCallersOnly]
    private static nint Allocate(nint limits, nint block, nuint oldSize, nuint newSize) =>
        GCHandle<LuaLimits>.FromIntPtr(limits).Target.Heap.Resize(block, oldSize, newSize);

    private static byte[] SourceOf(string module)
    {
        using Stream resource = typeof(LuaInterpreter).Assembly.GetManifestResourceStream($"{module}.lua")!;
        var source = new byte[resource.Length];
        resource.ReadExactly(source);
        return source;
    }

    private void LoadSandbox()
    {
        luaL_openlibs(_lua.Handle);
        _lua.PushString("null");
        _lua.PushNull();
        _lua.RawSet(Host);
        _lua.PushString("again");
        _lua.PushAgain();
        _lua.RawSet(Host);
        _libraries.AddTo(_lua, Host);
        foreach ((string name, byte[] source) in Modules)
        {
            LuaStatus status = luaL_loadbufferx(_lua.Handle, source, (nuint)source.Length, Encoding.ASCII.GetBytes($"={name}.lua\0"), 0);
            if (status == LuaStatus.OK)
                _lua.PushCopy(Host);
            if (status != LuaStatus.OK || Invoke(arguments: 1) != LuaStatus.OK)
                throw new InvalidOperationException($"The sandbox of scripts does not load: {Encoding.UTF8.GetString(_lua.BytesAt(-1))}");
            _lua.Pop(1);
        }
    }

    private LuaStatus Invoke(int arguments)
    {
        Heap.MayRefuse = true;
        LuaStatus status = lua_pcallk(_lua.Handle, arguments, results: 1, handler: 0, context: 0, continuation: 0);
        Heap.MayRefuse = false;
        return status;
    }

    private void ReplaceCoroutine()
    {
        _lua.SetTop(Coroutine - 1);
        (_coroutine, _stage) = (new LuaStack(lua_newthread(_lua.Handle)), Stage.Returned);
    }

    private void Resume()
    {
        Heap.MayRefuse = true;
        LuaStatus status = lua_resume(_coroutine.Handle, from: 0, _stage == Stage.Prepared ? RunArguments : 0, out _);
        Heap.MayRefuse = false;
        _stage = status == LuaStatus.OK ? Stage.Returned : Stage.Started;

        // A stop waits for the running command, so that the caller's transaction is not in use when it aborts.
        if (status == LuaStatus.Yield && Commands.HasPending)
            Limits.MayContinue(_lua);
        else
            RequireSuccess(_coroutine, status);
    }

    private void RequireSuccess(LuaStack lua, LuaStatus status)
    {
        Limits.Require(_lua);
        if (status is not (LuaStatus.OK or LuaStatus.Yield))
            throw new RedisException($"ERR the script has failed: {Encoding.UTF8.GetString(lua.BytesAt(-1))}. Nothing was changed.");
    }

    private Reply PopReply(LuaStack lua, RespVersion resp) =>
        new LuaReplyWriter(lua, resp, hasBooleans: Commands.Resp.IsThree, _options.MessageBytesMax, Limits, _libraries.Keys).Pop();

    private void PushList(byte[][] values)
    {
        _coroutine.CreateTable(values.Length, 0);
        for (int at = 0; at < values.Length; at++)
        {
            _coroutine.PushBytes(values[at]);
            _coroutine.RawSetInteger(-2, at + 1);
        }
    }
}
