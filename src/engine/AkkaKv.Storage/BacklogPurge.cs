using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>Purges the files of the backlogs. They name dead keys and hints, and in a memory store have their objects too.</summary>
/// <remarks>One loop works at a time.</remarks>
/// <param name="loops">Post a completion to each loop.</param>
internal sealed class BacklogPurge(IReadOnlyList<Action<StoreCompletion>> loops)
{
    private readonly StorePurge _purge = new();
    private IEnumerator<bool>? _steps;
    private int _loop;

    public StorePurge Begin()
    {
        Post();
        return _purge;
    }

    private void Post() => loops[_loop](new StoreCompletion(_loop, loops[_loop]) { Work = (index, _) => Step(index) });

    private void Step(LoopIndex index)
    {
        try
        {
            _steps ??= index.Backlogs.SelectMany(static backlog => backlog.Purge()).GetEnumerator();
            if (!_steps.MoveNext())
                (_steps, _purge.Progress) = (null, new PurgeProgress(100 * ++_loop / loops.Count, Obstacle: null));
            if (!_purge.IsOver)
                Post();
        }
        catch (IOException failure)
        {
            _purge.Progress = _purge.Progress with { Obstacle = $"Its backlog cannot be written: {failure.Message}" };
        }
    }
}
