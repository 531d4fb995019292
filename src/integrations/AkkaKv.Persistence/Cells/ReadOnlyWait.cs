using AkkaKv.Api;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Cells;

/// <summary>Lets a user who may only read wait for a step that needs a write, but not for a writer that has ended.</summary>
internal static class ReadOnlyWait
{
    /// <exception cref="AkkaKvUnavailableException">No process has made the step in time.</exception>
    public static async Task UntilAsync(
        Func<Task<bool>> isDone, string step, JournalBucket bucket, LayoutOptions options, CancellationToken cancellation)
    {
        for (long began = bucket.Clock.GetTimestamp(); !await isDone(); await Task.Delay(options.IndexPause, bucket.Clock, cancellation))
        {
            if (bucket.Clock.GetElapsedTime(began) < options.WriterWait)
                continue;
            string detail = $"No process has {step} within {options.WriterWait.TotalSeconds} s, and this user may not write {bucket.Name}. "
                + "The query would miss events. Repeat it after a process has persisted or queried with that permission, or grant it.";
            throw new AkkaKvUnavailableException(new KvError(KvErrorCode.NotReady, detail, Retryable: true));
        }
    }
}
