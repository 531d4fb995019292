namespace AkkaKv.Persistence.Storage;

/// <summary>Runs a journal's concurrent work on the thread pool. A simulation derives from it to run all work on one thread.</summary>
/// <remarks>So the journal starts work only here, and each of its awaits continues on the caller's scheduler.</remarks>
internal class Scheduler
{
    public static Scheduler Pool { get; } = new();

    public virtual TaskScheduler Tasks => TaskScheduler.Default;

    /// <summary>For a completion source, so that the code that completes it does not run its waiters.</summary>
    public virtual TaskCreationOptions Completion => TaskCreationOptions.RunContinuationsAsynchronously;

    /// <summary>Starts a loop behind the actors that are ready, so that they can join it. It does not inherit the caller's trace.</summary>
    public virtual void Start(Func<Task> loop) => ThreadPool.UnsafeQueueUserWorkItem(static run => _ = run(), loop, preferLocal: false);

    public Task RunAsync(Func<Task> work, CancellationToken cancellation) =>
        Task.Factory.StartNew(work, cancellation, TaskCreationOptions.DenyChildAttach, Tasks).Unwrap();

    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> action) =>
        Parallel.ForEachAsync(items, OptionsOf(CancellationToken.None), (item, _) => new ValueTask(action(item)));

    public Task ForEachAsync<T>(IAsyncEnumerable<T> items, Func<T, Task> action, CancellationToken cancellation) =>
        Parallel.ForEachAsync(items, OptionsOf(cancellation), (item, _) => new ValueTask(action(item)));

    private ParallelOptions OptionsOf(CancellationToken cancellation) =>
        new() { MaxDegreeOfParallelism = JournalBucket.Parallelism, TaskScheduler = Tasks, CancellationToken = cancellation };
}
