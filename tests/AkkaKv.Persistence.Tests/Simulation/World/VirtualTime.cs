namespace AkkaKv.Persistence.Tests.Simulation.World;

/// <summary>Runs all work of a simulation on the calling thread. The seed chooses among the steps that are ready.</summary>
internal sealed class VirtualTime(int seed, Action<string>? print = null)
{
    // Time passes in each step, because the journal compares the timestamps of consecutive steps.
    private static readonly TimeSpan StepTime = TimeSpan.FromMicroseconds(1);

    private readonly PriorityQueue<Action, (TimeSpan Due, long Order)> _timers = new();
    private readonly List<Action> _ready = [];
    private long _order;
    private int _thread;
    private volatile string? _escape;

    public Random Random { get; } = new(seed);

    public TimeSpan Now { get; private set; }

    /// <summary>A hash of all that was traced, with its times.</summary>
    public ulong Digest { get; private set; }

    public bool Chance(double share) => Random.NextDouble() < share;

    public TimeSpan Millis(double from, double to) => TimeSpan.FromMilliseconds(from + (Random.NextDouble() * (to - from)));

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void Post(Action step)
    {
        if (IsOnThread())
            _ready.Add(step);
    }

    public void After(TimeSpan delay, Action step)
    {
        if (IsOnThread())
            _timers.Enqueue(step, (Now + delay, _order++));
    }

    public Task SleepAsync(TimeSpan time)
    {
        var woken = new TaskCompletionSource();
        After(time, woken.SetResult);
        return woken.Task;
    }

    public void Trace(string process, string text)
    {
        Digest = (Digest * 31) + (ulong)Now.Ticks;
        foreach (char one in text)
            Digest = (Digest * 31) + one;
        print?.Invoke($"{Now.TotalSeconds,11:0.000000} {process,-4} {text}");
    }

    /// <summary>Runs until the function has ended, and throws what it throws.</summary>
    /// <exception cref="TimeoutException">It has not ended in an hour of virtual time, or in five million steps.</exception>
    public Task RunAsync(Func<Task> main) => Task.Run(() =>
    {
        _thread = Environment.CurrentManagedThreadId;
        Task running = new VirtualProcess(this, "main").RunAsync(main, CancellationToken.None);
        for (int steps = 0; !running.IsCompleted && _escape is null; steps++)
        {
            if (steps == 5_000_000 || Now > TimeSpan.FromHours(1) || _ready.Count + _timers.Count == 0)
                throw new TimeoutException($"The run has not ended after {steps} steps and {Now}.");
            Now += StepTime;
            Next()();
        }

        return _escape is null ? running : throw new InvalidOperationException($"Work has left the simulation's thread: {_escape}");
    });

    private Action Next()
    {
        if (_timers.TryPeek(out _, out (TimeSpan Due, long) first) && (_ready.Count == 0 || first.Due <= Now))
        {
            Now = first.Due > Now ? first.Due : Now;
            return _timers.Dequeue();
        }

        int index = Random.Next(_ready.Count);
        Action step = _ready[index];
        _ready[index] = _ready[^1];
        _ready.RemoveAt(_ready.Count - 1);
        return step;
    }

    private bool IsOnThread()
    {
        if (Environment.CurrentManagedThreadId != _thread)
            _escape ??= Environment.StackTrace;
        return _escape is null;
    }
}
