using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Listings;
using AkkaKv.Node.Tracing;
using AkkaKv.Node.Traffic;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>The requests of a node's clients to strong buckets.</summary>
internal sealed class StrongService(INodeRuntime runtime, GatewayCalls gateways, EventLog events, TrafficMeter traffic, TimeProvider clock)
    : IStrongStore
{
    private const int PageKeysMax = 4096;

    private static readonly byte[] LeasesKey = [.. "worker-leases"u8];

    /// <summary>The register of the clients' worker numbers.</summary>
    public static readonly StoreKey LeasesRegister = StoreKey.Holding(Principal.ReservedBucket, LeasesKey);

    public required KvLimits Limits { get; init; }

    /// <summary>The newest ring; null before the first.</summary>
    public required Func<RingSnapshot?> Ring { get; init; }

    public required Func<DateTimeOffset> ClusterNow { get; init; }

    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default)
    {
        // The actors get a copy: an exception there would stop the node, and they may run a request again after its caller has left.
        ArgumentNullException.ThrowIfNull(request?.Bucket, nameof(request));
        request = request with { Steps = [.. request.Steps.Select(CopyOf)] };
        if (request.Steps.Count == 0)
            return new(StrongErrors.StepCount(0));
        request = request.InFirstBucket();
        if (request.Steps.Any(step => step.Key.Span.SequenceEqual(LeasesKey) && request.KeyOf(step).Bucket == Principal.ReservedBucket))
            return new(ClientLeaseErrors.ReservedKey());
        if (cancellationToken.IsCancellationRequested)
            return ValueTask.FromCanceled<KvResult<StrongResult>>(cancellationToken);

        if (request.Steps is [{ Kind: StepKind.Keys, Part: null }])
            return ListTagAsync(request, cancellationToken);

        // A write takes effect although its caller has stopped waiting, so it still needs its event.
        return new(RunAsync(request).WaitAsync(cancellationToken));
    }

    /// <summary>Runs a step on the key of the clients' worker numbers. No other call reaches it, even on a node without logins.</summary>
    public Task<KvResult<StrongResult>> ExecuteOnLeasesAsync(StrongStep step) =>
        RunAsync(new StrongRequest(Principal.ReservedBucket, [step with { Key = LeasesKey }]));

    /// <inheritdoc cref="ProgramRunner"/>
    public ValueTask<(ProgramOutcome Outcome, ReadOnlyMemory<byte> Result)> RunForwardedAsync(ForwardedProgram program) =>
        RegisterParts.RequestOf(program.Body) is { } request && RegisterParts.AreSeveral(request)
            && StrongChecks.Check(request, Limits, spansTags: true) is null
            ? TransactionOf(request).RunForwardedAsync(program.Options)
            : new((ProgramOutcome.Declined, default));

    /// <summary>Replaces the registers of tags in a page of a scan by their keys, and hides the users. The page may end earlier.</summary>
    public async ValueTask<KvResult<KeyPage>> ExpandAsync(KeyPage page, CancellationToken cancellation)
    {
        if (page.Keys.Any(IsReserved))
            page = page with { Keys = [.. page.Keys.Where(static key => !IsReserved(key))] };
        if (!page.IsComplete || !page.Keys.Any(IsTag))
            return page;
        (long began, List<EntryKey> keys) = (clock.GetTimestamp(), []);
        foreach ((int index, EntryKey key) in page.Keys.Index())
        {
            bool isFull = keys.Count >= PageKeysMax || clock.GetElapsedTime(began) >= IndexCalls.PageTime;
            if (isFull && index > 0
                && GatewayCalls.HashOf(key)!.Hash is var next && next != GatewayCalls.HashOf(page.Keys[index - 1])!.Hash)
                return page with { Keys = keys, NextCursor = next };
            if (!IsTag(key))
            {
                keys.Add(key);
                continue;
            }

            KvResult<StrongResult> listed = await ExecuteAsync(new(key.Bucket, [new(StepKind.Keys, key.Name)]), cancellation);
            if (listed.Error is { } error)
                return error;
            keys.AddRange(listed.Value.Steps[0].Keys.Select(name => key with { Name = name }));
        }

        return page with { Keys = keys };
    }

    private static bool IsReserved(EntryKey key) => key.Bucket is Principal.ReservedBucket or StoreKey.DecisionBucket;

    private static bool IsTag(EntryKey key) => StrongNames.IsStrong(key.Bucket) && !StrongNames.TagOf(key.Name.Span).IsEmpty;

    private static long? BytesOf(StrongStep step, StepResult result) => step.Kind switch
    {
        StepKind.Get => result.Value.Length,
        StepKind.Put when step.ContentType != ContentTypes.Update => step.Value.Length,
        StepKind.Delete => 0,
        _ => null,
    };

    private static StrongStep CopyOf(StrongStep step)
    {
        ArgumentNullException.ThrowIfNull(step);
        return step with { Key = step.Key.ToArray(), Value = step.Value.ToArray() };
    }

    private async Task<KvResult<StrongResult>> RunAsync(StrongRequest request)
    {
        var key = new EntryKey(request.Bucket, request.Steps[0].Key);
        using RequestSpan? span = RequestSpan.IsWanted && !IsReserved(key) ? RequestSpan.Start("execute", key) : null;
        KvResult<StrongResult> result = RegisterParts.AreSeveral(request)
            ? StrongChecks.Check(request, Limits, spansTags: true) ?? await TransactAsync(request)
            : await new RegisterCalls(runtime, gateways).AskAsync(request, operation: null);
        if (events.IsActive && result.ValueOrDefault is not { Succeeded: false })
            Record(request, result);
        if (traffic.Keys is { } keys && !IsReserved(key) && result.ValueOrDefault is { } done)
            keys.Add(key, done.Succeeded ? BytesOf(request.Steps[0], done.Steps[0]) : null);
        span?.End(result);
        return result;
    }

    private async Task<KvResult<StrongResult>> TransactAsync(StrongRequest request)
    {
        if (Ring() is { IsFounded: true } ring)
            return await TransactionOf(DefaultExpiry.AddTo(request, ring.Buckets, ClusterNow())).RunAsync(Limits, clock);

        // The gateway's refusal of a read names the founders that are missing.
        StrongRequest read = request with { Steps = [new StrongStep(StepKind.Get, request.Steps[0].Key)], ObjectBytesMax = 0 };
        return (await new RegisterCalls(runtime, gateways).AskAsync(read, operation: null)).Error ?? OrderErrors.NotFounded([]);
    }

    private StrongTransaction TransactionOf(StrongRequest request) => new(runtime, gateways, new RegisterParts(request));

    // A large tag takes several reads.
    private async ValueTask<KvResult<StrongResult>> ListTagAsync(StrongRequest request, CancellationToken cancellation)
    {
        List<ReadOnlyMemory<byte>> names = [];
        for (string? cursor = ""; cursor is not null;)
        {
            StrongStep page = request.Steps[0] with { Part = new PartQuery { Cursor = cursor } };
            KvResult<StrongResult> listed = await RunAsync(request with { Steps = [page] }).WaitAsync(cancellation);
            if (listed.ValueOrDefault is not { Succeeded: true, Steps: [var found] })
                return listed;
            names.AddRange(found.Keys);
            cursor = found.Part?.NextCursor;
        }

        return new StrongResult(Succeeded: true, [new StepResult(0) { Keys = names }]);
    }

    private void Record(StrongRequest request, KvResult<StrongResult> result)
    {
        foreach (var (index, step) in request.Steps.Index().Where(static one => one.Item.WritesKey))
        {
            UploadVerb? upload = UploadStep.VerbOf(step.ContentType, step.Value);
            EntryKey key = request.KeyOf(step);
            if (upload is not (null or UploadVerb.Commit) || IsReserved(key))
                continue;
            KeyEventKind kind = step.Kind == StepKind.Delete ? KeyEventKind.Delete
                : step.ContentType == ContentTypes.Update && upload is null ? KeyEventKind.Update : KeyEventKind.Put;
            events.Record(kind, key, result.Error is { } error ? error : StrongKeys.ReceiptOf(key, result.Value.Steps[index]));
        }
    }
}
