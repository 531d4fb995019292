using System.Diagnostics;
using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Streams;

/// <summary>Polls until there is news, through outages of any length. The cursor keeps the events of that time.</summary>
internal sealed class ResumingWatcher(IKeyWatcher watcher) : IKeyWatcher
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private KeyEventPage? _last;

    public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default)
    {
        // The consumer of a history stores its cursor, so it must get a newer one before that is too old.
        for (long began = Stopwatch.GetTimestamp(); ;)
        {
            if (!(await watcher.PollEventsAsync(query, cancellationToken)).TryGetValue(out KeyEventPage? page, out KvError? error))
            {
                if (!error.Retryable)
                    return error;
                await Task.Delay(Pause, cancellationToken);
            }
            else if (IsQuiet(page) && (!(query.WithValues || query.FromStart) || Stopwatch.GetElapsedTime(began) < query.Wait))
            {
                query = query with { Cursor = page.Cursor };
            }
            else
            {
                _last = page;
                return page;
            }
        }
    }

    private bool IsQuiet(KeyEventPage page) =>
        page.Events.Count == 0 && _last?.IsBehind == page.IsBehind && _last.MissingNodes.SequenceEqual(page.MissingNodes);
}
