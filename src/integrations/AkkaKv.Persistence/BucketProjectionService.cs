using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Locks;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Persistence;

/// <summary>A hosted service that hands the keys of a bucket with a history to a handler, in one process at a time.</summary>
/// <remarks>
/// The handler gets states, at least once. Its writes commit only while the stored cursor names its leader, so a deposed one cannot
/// replace a newer state. After any failure the process gives up the lead, and the next leader resumes from that cursor.
/// </remarks>
/// <typeparam name="T">The type of the source's values.</typeparam>
public abstract class BucketProjectionService<T> : LeaderService
{
    private readonly IAkkaKvClient _client;
    private readonly IBucket<T> _source;
    private readonly ProjectionOptions _options;
    private readonly IBucket<string> _cursors;

    /// <summary>Creates the service. Register it with <c>AddHostedService</c> in every process.</summary>
    /// <param name="client">Stores the cursor. The handler's buckets must be from this client.</param>
    /// <param name="source">A bucket with a <see cref="BucketSettings.History"/>.</param>
    /// <param name="options">The name, and no tag.</param>
    /// <param name="log">Receives the changes of the leadership, and failures.</param>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    protected BucketProjectionService(IAkkaKvClient client, IBucket<T> source, ProjectionOptions options, ILogger log)
        : base(client.StrongBucket(options.Checked().Bucket), $"{options.Name}/leader", log)
    {
        if (options.Tag is not null || source.Name == options.Bucket)
            throw new ArgumentException($"A projection of a bucket takes no tag, and cannot follow {options.Bucket} itself.");
        (_client, _source, _options, _cursors) = (client, source, options, client.Bucket<string>(options.Bucket));
    }

    /// <summary>Only the keys that begin with this text. Another prefix needs another name.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Takes the state of one key. After an exception it gets that key again, so the projection skips none.</summary>
    /// <param name="entry">It is not <see cref="Entry{T}.Found"/> after a delete or an expiry.</param>
    /// <param name="transaction">For the handler's writes.</param>
    /// <param name="cancellationToken">The lead is lost, or the host stops.</param>
    protected abstract Task HandleAsync(Entry<T> entry, KvTransaction transaction, CancellationToken cancellationToken);

    /// <summary>Removes all that the projection has made. It runs at the first start, after a loss, and after an emptying.</summary>
    protected abstract Task ResetAsync(CancellationToken cancellationToken);

    /// <summary>Removes what belongs to the keys that a tag has lost. Only a cluster below format level 6 needs it.</summary>
    /// <exception cref="NotSupportedException">Unless it is overridden, because the projection would keep deleted keys.</exception>
    protected virtual Task HandleListingAsync(TagListing listing, KvTransaction transaction, CancellationToken cancellationToken) =>
        throw new NotSupportedException(
            $"{_source.Name} has keys with a {{tag}}, and below format level 6 a history does not name their deletes. Finish the upgrade "
            + $"of the cluster, and then delete the key {_options.Name} of {_options.Bucket} to rebuild the projection.");

    /// <inheritdoc/>
    protected sealed override async Task LeadAsync(long fencingToken, CancellationToken cancellationToken)
    {
        string leader = $"{fencingToken:D20} ";
        string? stored = await _client.TransactAsync(transaction => ClaimAsync(transaction, leader), cancellationToken);
        string cursor = stored?[leader.Length..] ?? "";
        await foreach (BucketChanges<T> changes in _source.FollowAsync(cursor.Length > 0 ? cursor : null, Prefix, cancellationToken))
        {
            if (changes.IsReset)
            {
                // The old cursor might continue later, which would leave the projection half removed.
                await CommitAsync(leader + cursor, [], leader, cancellationToken);
                cursor = "";
                await ResetAsync(cancellationToken);
            }

            List<Func<KvTransaction, Task>> steps =
            [
                .. changes.Entries.Select(entry => (Func<KvTransaction, Task>)(one => HandleAsync(entry, one, cancellationToken))),
                .. changes.Listings.Select(tag => (Func<KvTransaction, Task>)(one => HandleListingAsync(tag, one, cancellationToken))),
            ];
            do
            {
                steps.RemoveRange(0, await CommitAsync(leader + cursor, steps, leader + changes.Cursor, cancellationToken));
            }
            while (steps.Count > 0);
            cursor = changes.Cursor;
        }
    }

    // The stored text is the fencing token in 20 digits, a space, and the cursor.
    private async Task<string?> ClaimAsync(KvTransaction transaction, string leader)
    {
        string? stored = await transaction.GetAsync(_cursors, _options.Name);
        if (stored is not null
            && (stored.IndexOf(' ') != leader.Length - 1 || string.CompareOrdinal(stored, 0, leader, 0, leader.Length) > 0))
            throw Deposed();
        transaction.Put(_cursors, _options.Name, leader + stored?[leader.Length..]);
        return stored;
    }

    /// <returns>The number of the first steps that have committed. The cursor is stored with the last step.</returns>
    private Task<int> CommitAsync(string before, List<Func<KvTransaction, Task>> steps, string after, CancellationToken cancellation) =>
        new TransactionRun(_client, cancellation) { UsesId = false }.RunAsync(async transaction =>
        {
            // A restore may bring back an earlier cursor of this same leader. After a lost reply, the new one may be there already.
            if (await transaction.GetAsync(_cursors, _options.Name) is var stored && stored != before && stored != after)
                throw Deposed();
            int handled = 0;
            for (; handled < Math.Min(steps.Count, _options.BatchEventsMax) && (handled == 0 || !transaction.IsHalfFull); handled++)
                await steps[handled](transaction);
            if (handled == steps.Count)
                transaction.Put(_cursors, _options.Name, after);
            return handled;
        });

    private InvalidOperationException Deposed() =>
        new($"The key {_options.Name} of {_options.Bucket} is not this leader's cursor: another leads, it was restored, or it is in use.");
}
