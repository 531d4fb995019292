using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tracing;

/// <summary>
/// The span of one client request, from the source <c>AkkaKv</c>, by OpenTelemetry's conventions for databases. It carries a
/// hash of the key and never the key.
/// </summary>
/// <remarks>Source: OpenTelemetry semantic conventions 1.30, "Semantic conventions for database client spans".</remarks>
internal sealed class RequestSpan : IDisposable
{
    /// <summary>The name of the source.</summary>
    public const string SourceName = TelemetryNames.NodeSource;

    private readonly Activity? _span;
    private bool _isEnded;

    private RequestSpan(Activity? span) => _span = span;

    public static ActivitySource Source { get; } = new(SourceName);

    /// <summary>True when a listener wants spans.</summary>
    public static bool IsWanted => Source.HasListeners();

    /// <summary>Starts the span of a request that follows.</summary>
    /// <param name="operation">The name of the operation: get, put, delete, command, hold, release, or execute in a strong bucket.</param>
    /// <param name="key">The key that a client sent. It may be invalid.</param>
    /// <param name="parent">The default is the current span.</param>
    public static RequestSpan Start(string operation, EntryKey key, ActivityContext parent = default)
    {
        Activity? span = Source.StartActivity(operation, ActivityKind.Client, parent);
        if (span is { IsAllDataRequested: true })
        {
            bool isValid = StoreKey.CanBe(key.Bucket, key.Name.Span);
            DatabaseSpan.Describe(span, operation, isValid ? key.Bucket : null);
            span.SetTag("akkakv.key.hash", isValid ? StoreKey.Of(key.Bucket, key.Name.Span).Hash.ToString("x16") : null);
        }

        return new RequestSpan(span);
    }

    /// <summary>Lets a message to the actors continue the trace, if the current span is that of a sampled request.</summary>
    public static Message Attach(Message request) => IsWanted && Activity.Current is { Recorded: true } span && span.Source == Source
        ? new TracedRequest(request, span.Context)
        : request;

    /// <summary>Makes it the current span again, for a later call of the same request.</summary>
    public void Resume() => Activity.Current = _span is { IsStopped: false } ? _span : Activity.Current;

    /// <summary>Records how the request ended.</summary>
    public KvResult<EntrySnapshot> End(KvResult<EntrySnapshot> result)
    {
        if (result.TryGetValue(out EntrySnapshot? entry, out KvError? error))
            Succeed(entry.Siblings.Count == 0 ? "absent" : "found", entry.Siblings.Count, entry.Quorum);
        else
            Fail(error);
        return result;
    }

    /// <summary>Records how the request ended.</summary>
    public KvResult<WriteReceipt> End(KvResult<WriteReceipt> result)
    {
        if (result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
            Succeed("written", receipt.Siblings, receipt.Quorum);
        else
            Fail(error);
        return result;
    }

    /// <summary>Records how the request ended.</summary>
    public void End(KvResult<StrongResult> result)
    {
        if (result.TryGetValue(out StrongResult? done, out KvError? error))
            Succeed(done.Succeeded ? "succeeded" : "condition-failed", Math.Sign(done.Steps[0].Version), quorum: null);
        else
            Fail(error);
    }

    /// <summary>Records how the request ended.</summary>
    public void End(KvResult<OperationResult> result)
    {
        if (result.TryGetValue(out OperationResult? done, out KvError? error))
            Succeed(done.Change is null ? "unchanged" : "written", done.Siblings, quorum: null);
        else
            Fail(error);
    }

    /// <summary>Ends the span. Without a result, the caller has cancelled the request, or it failed in an unexpected way.</summary>
    public void Dispose()
    {
        if (!_isEnded)
            DatabaseSpan.Fail(_span, RequestFailure.Cancelled);
        _span?.Dispose();
    }

    private void Succeed(string outcome, int siblings, QuorumReport? quorum)
    {
        _isEnded = true;
        if (_span is not { IsAllDataRequested: true } span)
            return;
        span.SetTag(TelemetryNames.Outcome, outcome);
        span.SetTag("akkakv.siblings", siblings);
        if (quorum is null)
            return;
        span.SetTag("akkakv.quorum.n", quorum.N);
        span.SetTag("akkakv.quorum.needed", quorum.Needed);
        span.SetTag("akkakv.quorum.got", quorum.Got);
        span.SetTag("akkakv.coordinator", quorum.Coordinator);
    }

    private void Fail(KvError error)
    {
        _isEnded = true;
        DatabaseSpan.Fail(_span, RequestFailure.Of(error));
        if (error.Needed is { } needed)
            _span?.SetTag("akkakv.quorum.needed", needed);
        if (error.Got is { } got)
            _span?.SetTag("akkakv.quorum.got", got);
    }
}
