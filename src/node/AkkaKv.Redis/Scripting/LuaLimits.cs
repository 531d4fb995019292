using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>Decides when the run of an interpreter must leave its caller's thread, and when it must stop.</summary>
internal sealed class LuaLimits
{
    /// <summary>Of a recursion on the caller's thread, whose stack may be small.</summary>
    public const int InlineDepthMax = 64;

    private const int ReturnsMax = 3;
    private const int StepsPerCheck = 256;

    // Redis has as many slots on the stack of a function.
    private const int DepthMax = 8000;
    private const int SlotsPerLevel = 8;

    private readonly ScriptOptions _options;
    private readonly TimeProvider _clock;
    private volatile ScriptRun? _longRun;
    private volatile ScriptRun? _killed;
    private Exception? _reason;
    private long _startedAt;
    private TimeSpan _elapsed;
    private TimeSpan _suspended;
    private bool _isInline;
    private uint _steps;
    private int _returns;

    public LuaLimits(ScriptOptions options, TimeProvider clock, StrongBox<long> sharedBytes, Action<long> onLargeString)
    {
        (_options, _clock, _startedAt) = (options, clock, clock.GetTimestamp());
        Heap = new LuaHeap(options, sharedBytes, () => (_reason ??= Lateness()) is not null, onLargeString);
    }

    public LuaHeap Heap { get; }

    /// <summary>Null while no script runs.</summary>
    public ScriptRun? Run { get; private set; }

    /// <summary>The first reason to stop remains until the next run.</summary>
    public bool IsStopped => _reason is not null;

    /// <summary>The run resumes only on a thread of its own.</summary>
    public bool IsLong => _longRun is not null;

    public bool MustMove => _isInline && IsLong;

    /// <summary>The present work has no effect, so an <see cref="OperationCanceledException"/> may end it when the run must move.</summary>
    public bool IsRepeatable { get; set; }

    public void Begin(ScriptRun? run) =>
        (Run, _startedAt, _elapsed, _suspended, _returns) = (run, _clock.GetTimestamp(), default, default, 0);

    /// <summary>Lets a long run continue inline after a command, a few times. A pause of its thread may have made it long.</summary>
    public void OnCommandEnded()
    {
        if (IsLong && _returns++ < ReturnsMax)
            (_longRun, _suspended) = (null, _elapsed);
    }

    /// <summary>The run was suspended since the last check.</summary>
    public void Resume()
    {
        _suspended += _elapsed == default ? default : _clock.GetElapsedTime(_startedAt) - _elapsed;
        _isInline = !IsLong;
    }

    public void End() => (Run, _longRun, _killed, _reason, _isInline, IsRepeatable) = (null, null, null, null, false, false);

    public void Stop(Exception reason) => _reason ??= reason;

    /// <summary>From any thread. It spares the short scripts of other clients.</summary>
    public bool TryKill() => (_killed = _longRun) is not null;

    /// <param name="moreBytes">Memory that the caller is about to take.</param>
    public bool MayContinue(LuaStack lua, long moreBytes = 0)
    {
        _reason ??= Lateness() ?? Kill() ?? Heap.Refusal;
        if (_elapsed - _suspended > _options.InlineTimeMax)
            _longRun = Run;
        if (IsStopped || Heap.HasRoomFor(moreBytes))
            return !IsStopped;
        lua.CollectGarbage();
        if (!Heap.HasRoomFor(moreBytes))
            Stop(Heap.ErrorFor(moreBytes));
        return !IsStopped;
    }

    /// <summary>Throws the reason to stop, if there is one.</summary>
    public void Require(LuaStack lua, long moreBytes = 0)
    {
        if (!MayContinue(lua, moreBytes))
            ExceptionDispatchInfo.Throw(_reason!);
        if (MustMove)
            RequireThread();
    }

    public void RequireThread()
    {
        _longRun = Run;
        if (_isInline && IsRepeatable)
            throw new OperationCanceledException();
    }

    /// <summary>For each turn of a loop in managed code, which the hook does not see.</summary>
    public void Step(LuaStack lua)
    {
        if (++_steps % StepsPerCheck == 0 || !Heap.HasRoomFor(0))
            Require(lua);
    }

    /// <summary>Makes room for one level of a nested value, on the stacks of Lua and of the thread.</summary>
    public void Descend(LuaStack lua, int depth)
    {
        if (depth > InlineDepthMax)
            RequireThread();
        if (depth > DepthMax || !lua.CheckStack(SlotsPerLevel) || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new LuaException("stack overflow");
    }

    private RedisException? Lateness() => (_elapsed = _clock.GetElapsedTime(_startedAt)) <= _options.Timeout
        ? null
        : RedisException.TooMuchWork(
            $"the script ran for more than {_options.Timeout.TotalMilliseconds} ms (Limits:ScriptTimeoutMillis). Nothing was changed.");

    private RedisException? Kill() => _killed is { } killed && ReferenceEquals(killed, Run)
        ? RedisException.TooMuchWork("Script killed by user with SCRIPT KILL...")
        : null;
}
