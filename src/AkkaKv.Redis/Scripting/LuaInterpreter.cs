using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text;
using AkkaKv.Commands.Protocol;
using KeraLua;

namespace AkkaKv.Redis.Scripting;

/// <summary>One state of Lua with the sandbox, for one thread. See ADR 100.</summary>
/// <remarks>
/// Lua raises errors by longjmp, which must not cross a managed frame. So managed code uses only raw access, and its allocations never
/// fail. A host function returns true and its results, or false and a message that the Lua files of this folder raise. Once the run has a
/// reason to stop, every host function fails, and so do the instruction hook and each pcall.
/// </remarks>
internal sealed class LuaInterpreter : IDisposable
{
    // The table that the modules share stays at the bottom of the stack.
    private const int Host = 1;

    private const int InstructionsPerCheckMax = 200;
    private const int InstructionsPerCheckMin = 12;
    private const long ComparedBytesPerCheck = 64 << 20;

    private static readonly (string Name, byte[] Source)[] Modules =
        [.. "sandbox base string table math bit struct cjson cmsgpack redis".Split(' ').Select(static name => (name, SourceOf(name)))];

    private readonly ScriptOptions _options;
    private readonly TimeProvider _clock;
    private readonly LuaHeap _heap;
    private readonly Lua _lua;

    // Native code holds pointers to these.
    private readonly List<Delegate> _callbacks = [];
    private readonly HashSet<string> _compiled = new(StringComparer.Ordinal);
    private volatile ScriptRun? _run;
    private volatile ScriptRun? _killed;
    private Exception? _stop;
    private long _startedAt;

    public LuaInterpreter(ScriptOptions options, TimeProvider clock, StrongBox<long> sharedBytes)
    {
        (_options, _clock, _heap) = (options, clock, new LuaHeap(options, sharedBytes, IsLate, CheckMoreOften));
        _startedAt = clock.GetTimestamp();
        LuaAlloc allocate = _heap.Resize;
        _callbacks.Add(allocate);
        _lua = new Lua(allocate, 0);
        _lua.OpenLibs();
        _lua.NewTable();
        _lua.PushLightUserData(0);
        _lua.SetField(Host, "null");
        _lua.PushInteger(InstructionsPerCheckMin);
        _lua.SetField(Host, "instructions_per_check");
        Register("check", static _ => { });
        Register("call", lua => Call(lua, _run!.Call));
        Register("call_unread", lua => Call(lua, _run!.CallUnread));
        Register("allows", Allows);
        Register("search", Search);
        Register("sha1", static lua => lua.PushString(Script.ShaOf(lua.BytesAt(1))));
        Register("translate", static lua => lua.PushBytes(LuaTranslator.Translate(lua.BytesAt(1))));
        foreach ((string name, byte[] source) in Modules)
        {
            LuaStatus status = _lua.LoadBuffer(source, $"={name}.lua", "t");
            _lua.PushCopy(Host);
            if (status != LuaStatus.OK || _lua.PCall(1, 0, 0) != LuaStatus.OK)
                throw new InvalidOperationException($"The sandbox of scripts does not load: {_lua.ToString(Host + 1, false)}");
        }
    }

    /// <inheritdoc cref="ScriptThreads.CompileAsync"/>
    public Reply Compile(Script script)
    {
        _startedAt = _clock.GetTimestamp();
        if (_compiled.Contains(script.Sha))
            return Reply.Ok;
        _lua.GetField(Host, "compile");
        _lua.PushString(script.Sha);
        _lua.PushBytes(script.Body);
        Reply reply = Invoke(arguments: 2, default);
        if (!reply.IsError)
            _compiled.Add(script.Sha);
        return reply;
    }

    /// <inheritdoc cref="ScriptThreads.RunAsync"/>
    public Reply Run(ScriptRun run)
    {
        Compile(run.Script).UnlessError();
        _run = run;
        _lua.SetHookCount(InstructionsPerCheckMax);
        _lua.GetField(Host, "run");
        _lua.PushString(run.Script.Sha);
        PushList(run.Keys);
        PushList(run.Arguments);
        return Invoke(arguments: 3, run.Resp);
    }

    /// <summary>Stops the running script, from any thread.</summary>
    public bool TryKill() => (_killed = _run) is not null;

    /// <summary>Prepares the next run.</summary>
    /// <returns>False when this interpreter must be replaced. That also bounds its compiled scripts.</returns>
    public bool TryReset()
    {
        (_run, _killed, _stop) = (null, null, null);
        _lua.SetTop(Host);
        if (_heap.Refusal is not null)
            return false;
        if (_heap.Bytes <= LuaHeap.OwnBytes)
            return true;
        _lua.GarbageCollector(LuaGC.Collect, 0);
        return _heap.Bytes <= LuaHeap.OwnBytes * 3 / 4;
    }

    public void Dispose()
    {
        _lua.Dispose();
        _callbacks.Clear();
    }

    private static byte[] SourceOf(string module)
    {
        using Stream resource = typeof(LuaInterpreter).Assembly.GetManifestResourceStream($"{module}.lua")!;
        var source = new byte[resource.Length];
        resource.ReadExactly(source);
        return source;
    }

    // The function returns a reply, and the version of RESP that the script has chosen.
    private Reply Invoke(int arguments, RespVersion resp)
    {
        _heap.MayRefuse = true;
        LuaStatus status = _lua.PCall(arguments, 2, 0);
        _heap.MayRefuse = false;
        if (ReasonToStop() is { } reason)
            ExceptionDispatchInfo.Throw(reason);
        if (status != LuaStatus.OK)
            throw new RedisException($"ERR the script has failed: {Encoding.UTF8.GetString(_lua.BytesAt(-1))}. Nothing was changed.");
        var writer = new LuaReplyWriter(_lua, resp, hasBooleans: _lua.ToInteger(-1) == 3, _options.MessageBytesMax, RequireLimits);
        _lua.Pop(1);
        return writer.Pop();
    }

    // One instruction can compare two strings. Coroutines always have the lowest count.
    private void CheckMoreOften(long stringBytes)
    {
        if (Math.Max(InstructionsPerCheckMin, ComparedBytesPerCheck / stringBytes) is var count && count < _lua.HookCount)
            _lua.SetHookCount((int)count);
    }

    private bool IsLate() => _clock.GetElapsedTime(_startedAt) > _options.Timeout;

    private Exception? ReasonToStop() => _stop ??=
        IsLate() ? RedisException.TooMuchWork($"the script ran for more than {_options.Timeout.TotalMilliseconds} ms. Nothing was changed.")
        : _killed is { } killed && ReferenceEquals(killed, _run) ? RedisException.TooMuchWork("Script killed by user with SCRIPT KILL...")
        : _heap.Refusal;

    private void RequireLimits(Lua lua)
    {
        if (ReasonToStop() is { } reason)
            ExceptionDispatchInfo.Throw(reason);
        if (!_heap.IsFull)
            return;
        lua.GarbageCollector(LuaGC.Collect, 0);
        if (_heap.IsFull)
            throw _heap.FullError;
    }

    /// <param name="function">Finds its arguments on the stack, followed by true, and pushes its results.</param>
    private void Register(string name, Action<Lua> function)
    {
        LuaFunction callback = state => Serve(state == _lua.Handle ? _lua : Lua.FromIntPtr(state), function);
        _callbacks.Add(callback);
        _lua.PushCFunction(callback);
        _lua.SetField(Host, name);
    }

    private int Serve(Lua lua, Action<Lua> function)
    {
        int arguments = lua.GetTop();
        string message = "the script was stopped";
        _heap.MayRefuse = false;
        try
        {
            if (ReasonToStop() is null)
            {
                RequireLimits(lua);
                lua.PushBoolean(true);
                function(lua);
                _heap.MayRefuse = true;
                return lua.GetTop() - arguments;
            }
        }
        catch (LuaException error)
        {
            message = error.Message;
        }
        catch (Exception failure)
        {
            // It must not cross native frames. Invoke throws it.
            _stop ??= failure;
        }

        lua.SetTop(0);
        lua.PushBoolean(false);
        lua.PushString(message);
        _heap.MayRefuse = true;
        return 2;
    }

    // The arguments are the version of RESP and the parts of the command.
    private void Call(Lua lua, Func<Request, RespVersion, Reply> run)
    {
        Reply reply = run(RequestOf(lua, first: 2), new RespVersion(lua.ToInteger(1) == 3));
        new LuaReplyReader(lua, reply.Bytes.Span, RequireLimits).Push();
    }

    private void Allows(Lua lua) =>
        lua.PushBoolean(_run!.Allows(RequestOf(lua, first: 1))
            ?? throw new LuaException("Invalid command passed to redis.acl_check_cmd()"));

    // The arguments are the subject, the pattern, the position from 1, and whether the pattern is plain text.
    private void Search(Lua lua)
    {
        ReadOnlySpan<byte> subject = lua.BytesAt(1);
        var pattern = new LuaPattern(subject, lua.BytesAt(2), () => RequireLimits(lua));
        if (pattern.Search((int)Math.Clamp(lua.ToInteger(3) - 1, 0, subject.Length), isPlain: lua.ToBoolean(4)) is not var (start, end))
            return;
        if (!lua.CheckStack(2 + pattern.Captures.Count))
            throw new LuaException("stack overflow");
        lua.PushInteger(start + 1);
        lua.PushInteger(end);
        foreach ((int from, int length) in pattern.Captures)
        {
            if (length == LuaPattern.Position)
                lua.PushInteger(from + 1);
            else
                lua.PushBytes(subject.Slice(from, length >= 0 ? length : throw new LuaException("unfinished capture")));
            RequireLimits(lua);
        }
    }

    private Request RequestOf(Lua lua, int first)
    {
        var parts = new byte[lua.GetTop() - first][];
        long bytes = 0;
        for (int at = 0; at < parts.Length; at++)
        {
            ReadOnlySpan<byte> part = lua.Type(first + at) switch
            {
                LuaType.String => lua.BytesAt(first + at),
                LuaType.Number => Encoding.ASCII.GetBytes(LuaReplyWriter.TextOf(lua.ToNumber(first + at))),
                _ => throw new LuaException("Lua redis lib command arguments must be strings or integers"),
            };
            if ((bytes += part.Length + Request.PartOverheadBytes) > _options.MessageBytesMax)
                throw RedisException.TooMuchWork($"a command had more than {_options.MessageBytesMax} bytes. Nothing was changed.");
            parts[at] = part.ToArray();
        }

        return parts.Length > 0 ? new(parts) : throw new LuaException("Please specify at least one argument for this redis lib call");
    }

    private void PushList(byte[][] values)
    {
        _lua.CreateTable(values.Length, 0);
        for (int at = 0; at < values.Length; at++)
        {
            _lua.PushBytes(values[at]);
            _lua.RawSetInteger(-2, at + 1);
        }
    }
}
