using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Streams;

/// <summary>Polls until there is news, through outages of any length. The cursor keeps the events of that time.</summary>
internal sealed class ResumingWatcher(IKeyWatcher watcher) : IKeyWatcher
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private IReadOnlyList<string>? _missing;

    public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            if (!(await watcher.PollEventsAsync(query, cancellationToken)).TryGetValue(out KeyEventPage? page, out KvError? error))
            {
                if (!error.Retryable)
                    return error;
                await Task.Delay(Pause, cancellationToken);
            }
            else if (page.Events.Count == 0 && _missing?.SequenceEqual(page.MissingNodes) == true)
            {
                query = query with { Cursor = page.Cursor };
            }
            else
            {
                _missing = page.MissingNodes;
                return page;
            }
        }
    }
}
