using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>Runs a script on its caller's thread, which may be an event loop. A long one moves to a thread of its own.</summary>
/// <remarks>A script that waits for a command has no thread. It continues on the one that completes the command.</remarks>
internal sealed class ScriptRunner(ScriptOptions options, TimeProvider clock)
{
    private readonly InterpreterPool _interpreters = new(options, clock);
    private readonly ScriptThreads _threads = new(options.ThreadsMax);

    public ScriptOptions Options => options;

    /// <returns>The script's reply, which may be its error.</returns>
    /// <exception cref="RedisException">The script was stopped, so its writes must be discarded.</exception>
    public async ValueTask<Reply> RunAsync(ScriptRun run)
    {
        LuaInterpreter lua = await _interpreters.TakeAsync();
        try
        {
            if (!lua.CompilesQuickly(run.Script))
                await _threads;
            lua.Begin(run);
            Reply reply;
            while (!lua.TryFinish(out reply))
            {
                if (lua.Commands.TakePending() is { } command)
                {
                    lua.Commands.Complete(await command);
                    lua.Limits.OnCommandEnded();
                }

                if (lua.Limits.IsLong)
                    await _threads;
            }

            return reply;
        }
        finally
        {
            _interpreters.Return(lua);
        }
    }

    /// <summary>Runs a script whose commands never wait, and only for as long as it may keep this thread.</summary>
    /// <returns>No reply when it needs more time, or no interpreter is ready. Its writes must then be discarded.</returns>
    /// <exception cref="RedisException">The script was stopped, so its writes must be discarded.</exception>
    public Reply TryRunAtOnce(ScriptRun run)
    {
        if (_interpreters.TryTake() is not { } lua)
            return Reply.None;
        try
        {
            if (!lua.CompilesQuickly(run.Script))
                return Reply.None;
            lua.Begin(run);
            return lua.TryFinish(out Reply reply) ? reply : Reply.None;
        }
        finally
        {
            _interpreters.Return(lua);
        }
    }

    /// <returns>OK, or the syntax error.</returns>
    public async ValueTask<Reply> CompileAsync(Script script)
    {
        LuaInterpreter lua = await _interpreters.TakeAsync();
        try
        {
            if (!lua.CompilesQuickly(script))
                await _threads;
            return lua.Compile(script);
        }
        finally
        {
            _interpreters.Return(lua);
        }
    }

    /// <inheritdoc cref="InterpreterPool.KillLongRuns"/>
    public int KillLongRuns() => _interpreters.KillLongRuns();
}
