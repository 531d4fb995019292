using System.Runtime.CompilerServices;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>Runs scripts on threads of their own, so that endless ones take neither an event loop nor the thread pool.</summary>
/// <remarks>Each thread has an interpreter. The last one used is used next, because it has compiled the script. Idle threads end.</remarks>
internal sealed class ScriptThreads(ScriptOptions options, TimeProvider clock)
{
    // Lua nests at most 200 calls through C, and this folder has limits of the same kind.
    private const int StackBytes = 4 << 20;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly StrongBox<long> _sharedBytes = new();
    private readonly List<Worker> _workers = [];
    private readonly List<Worker> _idle = [];

    // A connection has at most one job.
    private readonly Queue<Job> _waiting = new();

    public ScriptOptions Options => options;

    /// <returns>The script's reply, which may be its error.</returns>
    /// <exception cref="RedisException">The script was stopped, so its writes must be discarded.</exception>
    public Task<Reply> RunAsync(ScriptRun run) => Start(lua => lua.Run(run));

    /// <returns>OK, or the syntax error.</returns>
    public Task<Reply> CompileAsync(Script script) => Start(lua => lua.Compile(script));

    /// <returns>The number of scripts that were running.</returns>
    public int KillAll()
    {
        lock (_lock)
            return _workers.Count(static worker => worker.Interpreter?.TryKill() is true);
    }

    private Task<Reply> Start(Func<LuaInterpreter, Reply> work)
    {
        var job = new Job(work, new TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously));
        lock (_lock)
        {
            if (_idle is [.., var idle])
            {
                _idle.RemoveAt(_idle.Count - 1);
                idle.Job = job;
                idle.Signal.Set();
            }
            else if (_workers.Count < options.ThreadsMax)
            {
                var worker = new Worker { Job = job };
                new Thread(() => Serve(worker), StackBytes) { IsBackground = true, Name = "akkakv-script" }.UnsafeStart();
                _workers.Add(worker);
            }
            else
            {
                _waiting.Enqueue(job);
            }
        }

        return job.Result.Task;
    }

    private void Serve(Worker worker)
    {
        using (worker)
        {
            while (NextJob(worker) is { } job)
            {
                Task<Reply> result = Run(worker, job);

                // Before the reply, so that the client's next script finds this thread.
                lock (_lock)
                {
                    worker.Job = _waiting.TryDequeue(out Job? next) ? next : null;
                    if (worker.Job is null)
                    {
                        worker.Signal.Reset();
                        _idle.Add(worker);
                    }
                }

                job.Result.SetFromTask(result);
            }
        }
    }

    private Task<Reply> Run(Worker worker, Job job)
    {
        try
        {
            return Task.FromResult(job.Work(worker.Interpreter ??= new LuaInterpreter(options, clock, _sharedBytes)));
        }
        catch (DllNotFoundException)
        {
            return Task.FromException<Reply>(new RedisException("ERR scripts need the library lua54, which does not load on this system"));
        }
        catch (Exception failure)
        {
            return Task.FromException<Reply>(failure);
        }
        finally
        {
            if (worker.Interpreter?.TryReset() is false)
            {
                worker.Interpreter.Dispose();
                worker.Interpreter = null;
            }
        }
    }

    private Job? NextJob(Worker worker)
    {
        worker.Signal.Wait(IdleTimeout);
        lock (_lock)
        {
            if (worker.Job is null && _idle.Remove(worker))
                _workers.Remove(worker);
            return worker.Job;
        }
    }

    private sealed record Job(Func<LuaInterpreter, Reply> Work, TaskCompletionSource<Reply> Result);

    private sealed class Worker : IDisposable
    {
        /// <summary>Set while there is a job.</summary>
        public ManualResetEventSlim Signal { get; } = new(initialState: true, spinCount: 0);

        public Job? Job { get; set; }

        public LuaInterpreter? Interpreter { get; set; }

        public void Dispose()
        {
            Signal.Dispose();
            Interpreter?.Dispose();
        }
    }
}
