using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Tests.Simulation.World;

/// <summary>The threads and the clock of one process. Any other work may run at each of its awaits.</summary>
internal sealed class VirtualProcess : Scheduler
{
    public static readonly DateTimeOffset Origin = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly VirtualTime _time;
    private TimeSpan _pausedUntil;

    public VirtualProcess(VirtualTime time, string name) =>
        (_time, Name, Tasks, Clock) = (time, name, new Steps(this), new VirtualClock(this));

    public string Name { get; }

    public TimeProvider Clock { get; }

    /// <summary>How far its wall clock is ahead.</summary>
    public TimeSpan Skew { get; set; }

    /// <summary>The share of its steps that wait for a thread.</summary>
    public double Starvation { get; set; }

    public bool IsDead { get; private set; }

    public override TaskScheduler Tasks { get; }

    // No await continues inline here. The other option would send the waiters of Task.WhenAll to the thread pool.
    public override TaskCreationOptions Completion => TaskCreationOptions.None;

    public override void Start(Func<Task> loop) => _ = RunAsync(loop, CancellationToken.None);

    /// <summary>No step runs any more, not even a finally block. Its requests still arrive.</summary>
    public void Kill() => IsDead = true;

    public void Pause(TimeSpan time) => _pausedUntil = _time.Now + time;

    private sealed class Steps(VirtualProcess process) : TaskScheduler
    {
        protected override void QueueTask(Task task) => process._time.Post(() => Run(task));

        protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

        protected override IEnumerable<Task> GetScheduledTasks() => [];

        private void Run(Task task)
        {
            VirtualTime time = process._time;
            if (process.IsDead)
                return;
            if (time.Now < process._pausedUntil)
                time.After(process._pausedUntil - time.Now, () => QueueTask(task));
            else if (time.Chance(process.Starvation))
                time.After(time.Millis(0, 30), () => QueueTask(task));
            else
                TryExecuteTask(task);
        }
    }

    private sealed class VirtualClock(VirtualProcess process) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => TimeSpan.TicksPerDay + process._time.Now.Ticks;

        public override DateTimeOffset GetUtcNow() => Origin + process._time.Now + process.Skew;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new OneShotTimer(callback, state);
            process._time.After(dueTime, timer.Fire);
            return timer;
        }
    }

    private sealed class OneShotTimer(TimerCallback callback, object? state) : ITimer
    {
        private TimerCallback? _callback = callback;

        public void Fire() => _callback?.Invoke(state);

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException("The journal changes no timer.");

        public void Dispose() => _callback = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
