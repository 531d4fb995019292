using System.Runtime.CompilerServices;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Access;

/// <summary>Reads and changes the document in its strong key, and keeps the newest revision that it has seen.</summary>
internal sealed class AccessStore(IStrongStore store, AccessSnapshot? copy, Func<Task<string?>> clusterId, TimeProvider clock)
{
    private const string Key = "access";
    private const int ConflictsMax = 16;
    private const int RepeatsMax = 2;

    private readonly IStrongBucket _bucket = store.StrongBucket(Principal.ReservedBucket);
    private readonly Lock _gate = new();
    private readonly Lock _adopting = new();
    private readonly SerialQueue _changes = new();
    private readonly SerialQueue _reads = new();
    private volatile AccessSnapshot? _known = copy;
    private volatile string? _cluster;
    private Task<KvError?>? _nextRead;

    /// <summary>Null until the document has been read or created.</summary>
    public AccessSnapshot? Known => _known;

    /// <summary>Completes after a read that began after this call. Concurrent callers share it.</summary>
    public Task<KvError?> RefreshAsync()
    {
        lock (_gate)
        {
            return _nextRead ??= _reads.RunAsync(async () =>
            {
                lock (_gate)
                    _nextRead = null;
                return (await ReadAsync()).Error;
            });
        }
    }

    /// <summary>Changes the newest revision by compare-and-set. An edit that returns the same document writes nothing.</summary>
    public Task<KvError?> ChangeAsync(Func<AccessSnapshot, KvResult<AccessDocument>> edit) => _changes.RunAsync<KvError?>(async () =>
    {
        for (int conflicts = 0; conflicts < ConflictsMax; conflicts++)
        {
            if (!(await ReadAsync()).TryGetValue(out Stored? stored, out KvError? error))
                return error;
            AccessSnapshot present = stored.Snapshot ?? new AccessSnapshot(Empty());
            if (!edit(present).TryGetValue(out AccessDocument? edited, out error) || edited == present.Document)
                return error;
            edited = edited with { Revision = edited.Revision + 1 };
            if (!(await WriteAsync(edited, stored.Version)).TryGetValue(out StrongResult? result, out error))
                return error;
            if (result.Succeeded)
            {
                Adopt(edited);
                return null;
            }
        }

        return StrongErrors.Contended();
    });

    private async Task<KvResult<Stored>> ReadAsync()
    {
        AccessDocument? before = _known?.Document;
        if (!(await OffLoopAsync(_bucket.GetAsync(Key))).TryGetValue(out StepResult? read, out KvError? error))
            return error;
        if ((_cluster ?? await clusterId().ConfigureAwait(ConfigureAwaitOptions.ForceYielding)) is not { Length: > 0 } cluster)
            return new KvError(KvErrorCode.NotReady, "The cluster is not founded yet. Start all its members.", Retryable: true);
        _cluster = cluster;
        try
        {
            AccessDocument? found = read.Version == 0 ? null : AccessDocument.Decode(read.Value.Span);

            // A linearizable read is older than the copy only if the key's owners have lost their disks. Revoked credentials must
            // not return then.
            if (before is not null && ClusterLineage.Of(before.Cluster) == ClusterLineage.Of(cluster) && before.Supersedes(found))
                return (await WriteAsync(before, read.Version)).Error is { } failed ? failed : new Stored(_known, read.Version);

            // A copy from another cluster is dropped.
            return new Stored(found is null && before is null ? null : Adopt(found ?? Empty()), read.Version);
        }
        catch (JsonException unreadable)
        {
            return new KvError(KvErrorCode.DataCorrupt, $"The stored users cannot be read: {unreadable.Message} Upgrade this node.");
        }
    }

    private ValueTask<KvResult<StrongResult>> WriteAsync(AccessDocument document, long version) =>
        RequestId.SendAsync(clock, id => WriteAsync(document.Encode(), version, id));

    private async ValueTask<KvResult<StrongResult>> WriteAsync(byte[] bytes, long version, string id)
    {
        KvResult<StrongResult> result = await OffLoopAsync(_bucket.PutAsync(Key, bytes, version, id));
        for (int repeats = 0; result.Error?.Outcome == KvOutcome.Indeterminate && repeats < RepeatsMax; repeats++)
        {
            if (await OffLoopAsync(_bucket.PutAsync(Key, bytes, version, id)) is { IsSuccess: true } settled)
                result = settled;
        }

        return result;
    }

    // If the result is newer than the document, a compare-and-set with the document's version fails, and the edit runs again.
    private AccessSnapshot Adopt(AccessDocument document)
    {
        lock (_adopting)
        {
            return _known is { } known && known.Document.Id == document.Id && known.Document.Revision >= document.Revision
                ? known
                : _known = new AccessSnapshot(document);
        }
    }

    private AccessDocument Empty() => AccessDocument.Empty(_cluster!, clock.GetUtcNow());

    // The response arrives on an event loop.
    private static ConfiguredTaskAwaitable<T> OffLoopAsync<T>(ValueTask<T> call) =>
        call.AsTask().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private sealed record Stored(AccessSnapshot? Snapshot, long Version);

    /// <summary>Runs jobs one after another on the thread pool.</summary>
    private sealed class SerialQueue
    {
        private readonly Lock _gate = new();
        private Task _last = Task.CompletedTask;

        public Task<T> RunAsync<T>(Func<Task<T>> job)
        {
            lock (_gate)
            {
                Task<T> next = _last.ContinueWith(_ => job(), TaskScheduler.Default).Unwrap();
                _last = next;
                return next;
            }
        }
    }
}
