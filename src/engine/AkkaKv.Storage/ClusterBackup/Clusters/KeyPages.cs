using System.Runtime.CompilerServices;
using AkkaKv.Api;

namespace AkkaKv.Backup.Clusters;

/// <summary>A scan of the cluster that misses no key.</summary>
internal static class KeyPages
{
    // Together long enough for a node to restart, or to learn a new ring.
    private const int AttemptsMax = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>The complete pages from a cursor to the end.</summary>
    /// <exception cref="AkkaKvException">A page failed, or stayed incomplete.</exception>
    public static async IAsyncEnumerable<KeyPage> ReadAsync(
        IKeyScanner cluster, string? bucket, ulong first, ProgressLine progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        int attempts = 0;
        var reported = new HashSet<string>(StringComparer.Ordinal);
        for (ulong? cursor = first; cursor is not null;)
        {
            KeyPage page = (await cluster.ScanAsync(bucket, cursor.Value, cancellation)).Value;
            string owners = string.Join(", ", page.MissingOwners);
            if (page.IsComplete)
            {
                foreach (string owner in page.MissingOwners.Where(reported.Add))
                    progress.Announce($"{owner} lists no keys: it is down or slow. The other owners are enough");
                (cursor, attempts) = (page.NextCursor, 0);
                yield return page;
                continue;
            }

            if (++attempts == AttemptsMax)
            {
                string detail = $"Keys may be missing, because {owners} did not list theirs. Start these nodes.";
                throw new AkkaKvException(new KvError(KvErrorCode.QuorumNotReached, detail, Retryable: true));
            }

            await progress.WaitAsync($"waiting for {owners} to list keys", Pause, cancellation);
        }
    }
}
