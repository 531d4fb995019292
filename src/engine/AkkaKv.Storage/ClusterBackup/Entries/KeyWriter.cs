using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>What has become of one entry.</summary>
internal enum KeyOutcome
{
    Written,

    /// <summary>All its values have expired by the cluster's clock.</summary>
    Expired,

    /// <summary>The cluster has refused it, and it was named.</summary>
    Failed,
}

/// <summary>Replaces or deletes the values of one key by requests of its own.</summary>
internal sealed class KeyWriter(IAkkaKvClient store, OwnerReads reads, ProgressLine progress, KeyValues entry, CancellationToken stop)
{
    private const int AttemptsMax = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(800);

    private readonly WriteQuorum _quorum = new(reads, progress, entry.Key);
    private KeyValues _entry = entry;
    private bool _isLive;
    private bool _hasReadPieces;
    private bool _lacksToken;

    private EntryKey Key => _entry.Key;

    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    public async Task<KeyOutcome> WriteAsync() =>
        !await TryAsync(ReplaceAsync) || _lacksToken ? KeyOutcome.Failed : _isLive ? KeyOutcome.Written : KeyOutcome.Expired;

    /// <returns>Whether the key had a value; null after a refusal.</returns>
    public async Task<bool?> DeleteAsync()
    {
        bool hadValue = false;
        return await TryAsync(DeleteOnceAsync) ? hadValue : null;

        async Task<KvError?> DeleteOnceAsync()
        {
            if (!(await reads.HeadAsync(Key, stop)).TryGetValue(out EntrySummary? present, out KvError? unread))
                return unread;
            hadValue |= present.Found;
            return hadValue ? (await store.DeleteAsync(Key, present.Context, _quorum.Options, stop)).Error : null;
        }
    }

    /// <summary>Gives an absent key the entry's fencing token. The step fails without an error if the key has a value.</summary>
    /// <returns>False after a refusal.</returns>
    public Task<bool> FenceAbsentAsync()
    {
        var step = new StrongStep(StepKind.Delete, Key.Name) { IfVersion = 0, FencingToken = _entry.FencingToken };
        return TryAsync(async () => (await store.ExecuteAsync(new StrongRequest(Key.Bucket, [step]), stop)).Error);
    }

    private static bool IsRefusal(KvError error) =>
        AkkaKvException.From(error) is AkkaKvRequestException or AkkaKvConflictException || error.Code == KvErrorCode.DataCorrupt;

    private async Task<KvError?> ReplaceAsync()
    {
        // A strong key has no siblings, so it gets the one that was written last.
        if (StrongNames.IsStrong(Key.Bucket) && _entry.Values.Count > 1)
        {
            PutRequest last = _entry.Pieces is null ? _entry.Values.OrderBy(static value => value.WrittenAt).Last() : _entry.Structure!;
            _entry = _entry with { Values = [last] };
        }

        // One write is atomic by itself.
        if (_entry is { Values: [var only], Pieces: null })
            return await PutAsync(only);
        var upload = new EntryUpload(store, reads, _quorum, progress, _entry);
        if (await upload.BeginAsync(stop) is { } refusal)
            return refusal;
        _hasReadPieces = _entry.Pieces is not null;
        KvResult<WriteReceipt> committed = await upload.CompleteAsync(stop);
        _isLive = committed.ValueOrDefault?.Siblings > 0;
        return committed.Error;
    }

    private async Task<KvError?> PutAsync(PutRequest value)
    {
        // The token is first, because its write has the present time.
        if (_entry.FencingToken != 0 && !_lacksToken && await FenceAsync(value) is { } unfenced)
            return unfenced;
        if (!(await reads.HeadAsync(Key, stop)).TryGetValue(out EntrySummary? present, out KvError? unread))
            return unread;
        if (Sequences.Has(Key))
        {
            // If the sequence advances after this read, the context fails.
            KvResult<EntrySnapshot> read = await reads.GetAsync(Key, stop);
            _isLive = read.ValueOrDefault?.Siblings is [var only] && Sequences.IsAhead(only.Value, value.Value);
            if (_isLive || !read.IsSuccess)
                return read.Error;
        }

        KvResult<WriteReceipt> write = await store.PutAsync(Key, _entry.PutOf(value, present.Context), _quorum.Options, stop);
        _isLive = write.IsSuccess;
        return write.Error?.Cause == KvErrorCause.Expired ? null : write.Error;
    }

    // A key keeps its largest token in later writes. The step fails without an error if the key has a larger one.
    private async Task<KvError?> FenceAsync(PutRequest value)
    {
        var step = new StrongStep(StepKind.Put, Key.Name)
        {
            Value = value.Value, ContentType = value.ContentType, WrittenAt = value.WrittenAt, FencingToken = _entry.FencingToken,
        };
        KvError? error = (await store.ExecuteAsync(new StrongRequest(Key.Bucket, [step]), stop)).Error;
        if (error is null || !IsRefusal(error) || (error.Code == KvErrorCode.ValueTooLarge && _entry.InPieces() is not null))
            return error;
        progress.Announce($"akkakv: {Key} is incomplete: Its fencing token was not restored. {error.Detail}");
        _lacksToken = true;
        return null;
    }

    // Each attempt reads the context again. A structured value also replaces that of an earlier attempt which the read has missed.
    private async Task<bool> TryAsync(Func<Task<KvError?>> write)
    {
        for (int attempt = 1; (await _quorum.ChooseAsync(stop) ?? await write()) is { } error; attempt++)
        {
            // A lower quorum gets all attempts again.
            if (await _quorum.TryLowerAsync(error, stop))
                attempt = 0;

            // The metadata of many small items may take a whole value past the limit of one write.
            if (error.Code == KvErrorCode.ValueTooLarge && _entry.InPieces() is { } divided)
            {
                _entry = divided;
                continue;
            }

            // A structured value or a strong key may have changed between the read and the write.
            bool mayRepeat = attempt < AttemptsMax && (_entry.RepeatsPieces || !_hasReadPieces);
            bool needsNewContext = mayRepeat && error.Code is KvErrorCode.UpdateFailed or KvErrorCode.PreconditionFailed;
            if (IsRefusal(error) && !needsNewContext)
            {
                progress.Announce($"akkakv: {Key} was refused: {error.Detail}");
                return false;
            }

            if (!mayRepeat || error.IsAccessDenied)
                throw AkkaKvException.From(error with { Detail = $"{Key}: {error.Detail}" });
            await progress.WaitAsync($"retrying {Key}: {error.Detail}", Pause, stop);
        }

        return true;
    }
}
