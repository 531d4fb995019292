using AkkaKv.Api;

namespace AkkaKv.Redis.Execution;

/// <summary>Lets the effects of transactions, such as PUBLISH, follow each other as their commits do.</summary>
/// <remarks>A transaction takes its place while it holds its keys. It waits only for earlier places, so there is no deadlock.</remarks>
internal sealed class EffectOrder
{
    private readonly Lock _lock = new();
    private readonly Dictionary<EntryKey, Task> _last = [];

    /// <summary>Takes the place behind this node's transactions that have used one of the keys.</summary>
    public Place Take(EntryKey[] keys)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            Task earlier = Task.WhenAll(keys.Select(_last.GetValueOrDefault).OfType<Task>().Distinct());
            foreach (EntryKey key in keys)
                _last[key] = ended.Task;
            return new Place(earlier, () => _ = LeaveAsync(keys, earlier, ended));
        }
    }

    // A transaction that has aborted must not let the next one overtake those before it.
    private async Task LeaveAsync(EntryKey[] keys, Task earlier, TaskCompletionSource ended)
    {
        await earlier;
        lock (_lock)
        {
            foreach (EntryKey key in keys.Where(key => _last.GetValueOrDefault(key) == ended.Task))
                _last.Remove(key);
        }

        ended.SetResult();
    }

    internal sealed class Place(Task turn, Action leave) : IDisposable
    {
        /// <summary>Completes when the earlier effects have run.</summary>
        public Task Turn => turn;

        public void Dispose() => leave();
    }
}
