namespace AkkaKv.Api.Buckets;

/// <summary>The value of a key as an attempt sees it.</summary>
/// <param name="Bytes">Serialized.</param>
/// <param name="ContentType">Their type.</param>
/// <param name="ExpiresAt">Null for never.</param>
/// <param name="HasStoredExpiry">The expiry was read, so it is by the cluster's time and not by the client's.</param>
internal sealed record KeyValue(ReadOnlyMemory<byte> Bytes, string? ContentType, DateTimeOffset? ExpiresAt, bool HasStoredExpiry);

/// <summary>The reads and the buffered writes of one attempt of a transaction. They become one step for each key.</summary>
/// <param name="client">Its buckets must be of this one.</param>
/// <param name="read">Reads a key from the store.</param>
internal sealed class TransactionKeys(IAkkaKvClient client, Func<EntryKey, Task<StepResult>> read)
{
    private readonly Dictionary<EntryKey, KeyState> _keys = [];
    private long _bytes;
    private bool _hasEnded;

    /// <summary>Guards all state. A caller holds it to make several calls one.</summary>
    public Lock Gate { get; } = new();

    /// <summary>The largest of its buckets.</summary>
    public int AttemptsMax { get; private set; } = 1;

    /// <summary>The longest of its buckets; null for the node's default.</summary>
    public TimeSpan? Timeout { get; private set; }

    /// <summary>It has half of the keys or of the bytes that a commit may have.</summary>
    public bool IsHalfFull => _keys.Count >= StrongRequest.StepsMax / 2 || _bytes >= client.Limits.ValueBytesMax / 2;

    public (TypedBucket<T> Typed, EntryKey Name) Resolve<T>(IBucket<T> bucket, string key)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        ArgumentNullException.ThrowIfNull(key);

        // Another client may be one of another cluster, whose keys would be written here.
        if (bucket is not TypedBucket<T> typed || !ReferenceEquals(typed.Client, client))
            throw new ArgumentException($"The bucket {bucket.Name} must be from the client that runs the transaction.", nameof(bucket));
        if (!StrongNames.IsStrong(bucket.Name))
            throw new ArgumentException(StrongErrors.NotStrong(bucket.Name).Detail, nameof(bucket));
        lock (Gate)
        {
            AttemptsMax = Math.Max(AttemptsMax, typed.Options.AttemptsMax);
            Timeout = Timeout > typed.Options.Requests?.Timeout ? Timeout : typed.Options.Requests?.Timeout ?? Timeout;
        }

        return (typed, EntryKey.FromText(bucket.Name, key));
    }

    /// <returns>Null for an absent key.</returns>
    public async Task<KeyValue?> ReadAsync(EntryKey key)
    {
        KeyState state;
        Task<StepResult>? reading;
        lock (Gate)
        {
            state = StateOf(key);
            reading = state.IsKnown ? null : state.Reading ??= read(key);
        }

        StepResult? found = reading is null ? null : await reading.ConfigureAwait(false);
        lock (Gate)
        {
            RequireOpen();
            if (found is not null && !state.IsKnown)
            {
                state.ReadVersion = found.Version;
                state.Value = found.Version == 0 ? null : new(found.Value, found.ContentType, found.ExpiresAt, HasStoredExpiry: true);
            }

            state.WasSeen = true;
            return state.Value;
        }
    }

    /// <summary>The present value of a key that the function has read; else null.</summary>
    public KeyValue? SeenOf(EntryKey key)
    {
        lock (Gate)
            return StateOf(key) is { WasSeen: true } state ? state.Value : null;
    }

    /// <summary>Null deletes the key.</summary>
    public void Write(EntryKey key, KeyValue? value)
    {
        lock (Gate)
        {
            KeyState state = StateOf(key);
            _bytes += (value?.Bytes.Length ?? 0) - (state.IsWritten ? state.Value?.Bytes.Length ?? 0 : 0);
            (state.Value, state.IsWritten) = (value, true);
        }
    }

    /// <summary>Ends the attempt. Each step has its bucket, and requires the version that was read.</summary>
    /// <param name="writes">False only checks the reads.</param>
    public StrongStep[] End(bool writes)
    {
        lock (Gate)
        {
            _hasEnded = true;

            // The leader of the first key runs the request. Transactions on a key that exists meet there, and share commits.
            return [.. _keys.Select(one => StepOf(one.Key, one.Value, writes)).OfType<StrongStep>()
                .OrderBy(static step => (step.Kind == StepKind.Check, step.IfVersion is null or 0))];
        }
    }

    private static StrongStep? StepOf(EntryKey key, KeyState state, bool writes)
    {
        var check = new StrongStep(StepKind.Check, key.Name) { Bucket = key.Bucket, IfVersion = state.ReadVersion };
        if (!writes || !state.IsWritten || state is { Value: null, ReadVersion: 0 })
            return state.ReadVersion is null ? null : check;
        return state.Value is not { } value ? check with { Kind = StepKind.Delete } : check with
        {
            Kind = StepKind.Put,
            Value = value.Bytes,
            ContentType = value.ContentType,
            ExpiresAt = value.ExpiresAt,
            HasStoredExpiry = value.HasStoredExpiry,
        };
    }

    private KeyState StateOf(EntryKey key)
    {
        RequireOpen();
        if (_keys.TryGetValue(key, out KeyState? state))
            return state;
        if (_keys.Count == StrongRequest.StepsMax)
            throw AkkaKvException.From(StrongErrors.TooManyKeysInTransaction());
        _bytes += key.Bucket.Length + key.Name.Length;
        return _keys[key] = new KeyState();
    }

    private void RequireOpen()
    {
        if (_hasEnded)
            throw new InvalidOperationException("The transaction's function has returned. Await each call inside that function.");
    }

    private sealed class KeyState
    {
        public Task<StepResult>? Reading { get; set; }

        /// <summary>Null unless the function has seen the stored value.</summary>
        public long? ReadVersion { get; set; }

        /// <summary>The last write, or else the stored value; null for none.</summary>
        public KeyValue? Value { get; set; }

        public bool IsWritten { get; set; }

        /// <summary>The function has read the stored value or its own write, so its next write derives from <see cref="Value"/>.</summary>
        public bool WasSeen { get; set; }

        public bool IsKnown => IsWritten || ReadVersion is not null;
    }
}
