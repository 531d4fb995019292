using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.Serving;

/// <summary>The calls of <see cref="IKeyValueStore"/> on a strong bucket. A tag is a version, and a context is a condition on it.</summary>
internal static class StrongKeys
{
    // A context: this byte, the version, and a checksum of the key. A client that forges one only chooses its own condition.
    private const byte ContextFormat = 3;
    private const int ContextBytes = 1 + sizeof(long) + sizeof(uint);

    public static async ValueTask<KvResult<EntrySnapshot>> GetAsync(
        IAkkaKvClient store, EntryKey key, RequestOptions options, CancellationToken cancellation)
    {
        var step = new StrongStep(StepKind.Get, key.Name) { Part = options.Part };
        if (!RequestOf(key, step, null, options).TryGetValue(out var request, out KvError? error)
            || !(await store.ExecuteAsync(request, cancellation).ConfigureAwait(false)).TryGetValue(out StrongResult? result, out error))
        {
            // A read of no items tells all about a large value but its bytes.
            return error.Code == KvErrorCode.CollectionTooLarge && options is { WithoutValues: true, Part: null, ForCommands: false }
                ? await GetAsync(store, key, options with { Part = new PartQuery { Limit = 0 } }, cancellation).ConfigureAwait(false)
                : await PartReads.CompleteAsync(error, store, key, options, cancellation).ConfigureAwait(false);
        }

        StepResult found = result.Steps[0];
        return new EntrySnapshot(ValuesOf(found, options.WithoutValues), ContextOf(key, found.Version), Quorum: null) { Part = found.Part };
    }

    /// <summary>Writes the key, or deletes it when there is no put.</summary>
    public static async ValueTask<KvResult<WriteReceipt>> WriteAsync(
        IStrongStore store, EntryKey key, PutRequest? put, CausalContext? context, RequestOptions? options, CancellationToken cancellation)
    {
        if (!RequestOf(key, StepOf(key, put), context, options).TryGetValue(out StrongRequest? request, out KvError? error)
            || !(await store.ExecuteAsync(request, cancellation).ConfigureAwait(false)).TryGetValue(out StrongResult? result, out error))
            return error;
        return OutcomeOf(key, result);
    }

    public static KvResult<WriteReceipt> OutcomeOf(EntryKey key, StrongResult write) =>
        write.Succeeded ? ReceiptOf(key, write.Steps[0]) : RequestErrors.PreconditionFailed(ValuesOf(write.Steps[0]));

    /// <summary>A put, or a delete for null.</summary>
    public static StrongStep StepOf(EntryKey key, PutRequest? put) => put is null
        ? new(StepKind.Delete, key.Name)
        : new(StepKind.Put, key.Name)
        {
            Value = put.Value,
            ContentType = put.ContentType,
            ExpiresAt = put.ExpiresAt,
            WrittenAt = put.WrittenAt,
        };

    public static KvResult<StrongRequest> RequestOf(EntryKey key, StrongStep step, CausalContext? context, RequestOptions? options)
    {
        if (HasQuorum(options))
            return StrongErrors.Quorum();
        long? version = context is { Token.Length: ContextBytes } ? VersionOf(context) : null;
        if (context is not null && !context.Equals(ContextOf(key, version ?? 0)))
            return ReplicaErrors.ForeignContext();
        return new StrongRequest(key.Bucket, [version is null ? step : step with { IfVersion = version }])
        {
            Id = step.ContentType == ContentTypes.Update ? Update.IdOf(step.Value) : null,
            Timeout = options?.Timeout,
            ObjectBytesMax = options?.ObjectBytesMax ?? 0,
        };
    }

    public static bool HasQuorum(RequestOptions? options) =>
        options is not (null or { N: null, R: null, W: null, Mode: not QuorumMode.Sloppy });

    public static long VersionOf(CausalContext context) => BinaryPrimitives.ReadInt64LittleEndian(context.Token.Span[1..]);

    // The client of an update has not read the value, so it gets no context.
    public static WriteReceipt ReceiptOf(EntryKey key, StepResult written) => new(
        written.Version == 0 ? null : TagOf(written),
        written.Value.IsEmpty ? ContextOf(key, written.Version) : null,
        Math.Sign(written.Version),
        Quorum: null)
    {
        Results = written.Value,
    };

    public static Sibling[] ValuesOf(StepResult found, bool withoutValues = false)
    {
        var value = new Sibling(TagOf(found), found.Value, found.ContentType, found.WrittenAt, found.ExpiresAt)
        {
            OmittedBytes = found.Part?.WholeBytes ?? 0,
        };
        return found.Version == 0 ? [] : [withoutValues ? value with { Value = default, OmittedBytes = value.ValueBytes } : value];
    }

    private static string TagOf(StepResult result) => result.Version.ToString(CultureInfo.InvariantCulture);

    public static CausalContext ContextOf(EntryKey key, long version)
    {
        uint checksum = key.Bucket.Aggregate(0u, static (sum, letter) => BitOperations.Crc32C(sum, (ushort)letter));
        foreach (byte next in key.Name.Span)
            checksum = BitOperations.Crc32C(checksum, next);
        byte[] token = new byte[ContextBytes];
        token[0] = ContextFormat;
        BinaryPrimitives.WriteInt64LittleEndian(token.AsSpan(1), version);
        BinaryPrimitives.WriteUInt32LittleEndian(token.AsSpan(1 + sizeof(long)), checksum);
        return new CausalContext(token);
    }
}
