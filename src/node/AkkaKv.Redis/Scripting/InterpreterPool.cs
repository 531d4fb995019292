using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>The interpreters of a node. The last one used is used next, because it has loaded the script. Idle ones end.</summary>
#pragma warning disable CA1001 // A semaphore without a wait handle has nothing to release.
internal sealed class InterpreterPool(ScriptOptions options, TimeProvider clock)
#pragma warning restore CA1001
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _places = new(options.RunsMax);
    private readonly StrongBox<long> _sharedBytes = new();
    private readonly List<LuaInterpreter> _all = [];
    private readonly List<LuaInterpreter> _idle = [];

    // The first idle interpreters, which were not taken since the last trimming.
    private int _unused;
    private bool _isTrimming;

    public async ValueTask<LuaInterpreter> TakeAsync()
    {
        await _places.WaitAsync();

        // A new one takes milliseconds, and this may be an event loop.
        return TakeIdle() ?? await Task.Run(Create);
    }

    /// <returns>Null when none is idle.</returns>
    public LuaInterpreter? TryTake()
    {
        if (!_places.Wait(0, CancellationToken.None))
            return null;
        LuaInterpreter? idle = TakeIdle();
        if (idle is null)
            _places.Release();
        return idle;
    }

    public void Return(LuaInterpreter interpreter)
    {
        if (interpreter.TryReset())
        {
            lock (_lock)
                _idle.Add(interpreter);
        }
        else
        {
            Remove(interpreter);
        }

        _places.Release();
    }

    /// <returns>The number of scripts that will stop.</returns>
    public int KillLongRuns()
    {
        lock (_lock)
            return _all.Count(static interpreter => interpreter.Limits.TryKill());
    }

    private LuaInterpreter? TakeIdle()
    {
        lock (_lock)
        {
            if (_idle is not [.., var idle])
                return null;
            _idle.RemoveAt(_idle.Count - 1);
            _unused = Math.Min(_unused, _idle.Count);
            return idle;
        }
    }

    private LuaInterpreter Create()
    {
        try
        {
            // musl loads a library that was built for glibc, and the process then crashes at the first missing function.
            nint program = NativeLibrary.GetMainProgramHandle();
            if (OperatingSystem.IsLinux() && !NativeLibrary.TryGetExport(program, "gnu_get_libc_version", out _))
                throw new RedisException("ERR scripts need a Linux with glibc, and this node runs on another C library, such as musl");
            var interpreter = new LuaInterpreter(options, clock, _sharedBytes);
            lock (_lock)
            {
                _all.Add(interpreter);
                if (!_isTrimming)
                    (_isTrimming, _) = (true, TrimAsync());
            }

            return interpreter;
        }
        catch (Exception failure)
        {
            _places.Release();
            if (failure is DllNotFoundException)
                throw new RedisException("ERR scripts need the library lua54, which does not load on this system");
            throw;
        }
    }

    private void Remove(LuaInterpreter interpreter)
    {
        lock (_lock)
            _all.Remove(interpreter);
        interpreter.Dispose();
    }

    private async Task TrimAsync()
    {
        for (bool hasMore = true; hasMore;)
        {
            await Task.Delay(IdleTimeout, clock);
            List<LuaInterpreter> unused;
            lock (_lock)
            {
                unused = _idle[.._unused];
                _idle.RemoveRange(0, _unused);
                _unused = _idle.Count;
                hasMore = _isTrimming = _all.Count > unused.Count;
            }

            unused.ForEach(Remove);
        }
    }
}
