using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Brings the reads and writes that the node's API has checked to their gateways, and records their results.</summary>
internal sealed class KeyService(NodeService node, INodeRuntime runtime, GatewayCalls gateway, EventLog events)
{
    public ValueTask<KvResult<EntrySnapshot>> GetAsync(EntryKey key, RequestOptions options, CancellationToken cancellationToken) =>
        ForCaller(RequestSpan.IsWanted ? TracedReadAsync(key, options, cancellationToken) : ReadAsync(key, options, cancellationToken));

    public ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options, CancellationToken cancellationToken) => WriteAsync(
        put.ContentType == ContentTypes.Update ? KeyEventKind.Update : KeyEventKind.Put,
        key,
        new PutCall(key, put, ForWrite(options)),
        static (ask, hashed, replyTo) => new GatewayPutRequest(ask.Key, ask.Put, ask.Options, replyTo, hashed),
        cancellationToken);

    public ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context, RequestOptions? options, CancellationToken cancellationToken) => WriteAsync(
        KeyEventKind.Delete,
        key,
        (key, context, options: ForWrite(options)),
        static (ask, hashed, replyTo) => new GatewayDeleteRequest(ask.key, ask.context, ask.options, replyTo, hashed),
        cancellationToken);

    // A program may block on a call or await it twice, which a reused frame does not allow.
    private ValueTask<T> ForCaller<T>(ValueTask<T> call) => runtime.IsInProgram ? call.Preserve() : call;

    private async ValueTask<KvResult<EntrySnapshot>> TracedReadAsync(
        EntryKey key, RequestOptions options, CancellationToken cancellationToken)
    {
        using var span = RequestSpan.Start("get", key);
        return span.End(await ReadAsync(key, options, cancellationToken));
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<KvResult<EntrySnapshot>> ReadAsync(EntryKey key, RequestOptions options, CancellationToken cancellationToken)
    {
        StoreKey? hashed = GatewayCalls.HashOf(key);
        if (!runtime.TryAsk(
            gateway.Of(hashed),
            (key, options, hashed),
            static (ask, replyTo) => new GatewayGetRequest(ask.key, ask.options, replyTo, ask.hashed),
            cancellationToken,
            out var reply))
            return gateway.Busy();
        try
        {
            KvResult<EntrySnapshot> result = ((GetResponse)await reply).Result;
            node.Traffic.Keys?.Add(key, result.ValueOrDefault);
            return await PartReads.CompleteAsync(result, node, key, options, cancellationToken);
        }
        catch (NodeStoppedException)
        {
            return gateway.Stopped(KvOutcome.NotAttempted);
        }
    }

    // An event has the context of its write.
    private RequestOptions ForWrite(RequestOptions? options) => options is { WithoutContext: true } && events.IsActive
        ? options with { WithoutContext = false }
        : options ?? RequestOptions.Default;

    private ValueTask<KvResult<WriteReceipt>> WriteAsync<TAsk>(
        KeyEventKind kind, EntryKey key, TAsk ask, Func<TAsk, StoreKey?, Address, Message> make, CancellationToken cancellationToken)
    {
        // A write takes effect although its caller has stopped waiting, so it still needs its event.
        bool outlivesCaller = events.IsActive && cancellationToken is { CanBeCanceled: true, IsCancellationRequested: false };
        CancellationToken own = outlivesCaller ? default : cancellationToken;
        ValueTask<KvResult<WriteReceipt>> write =
            RequestSpan.IsWanted ? TracedWriteAsync(kind, key, ask, make, own) : SendWriteAsync(kind, key, ask, make, own);
        return outlivesCaller ? new(write.AsTask().WaitAsync(cancellationToken)) : ForCaller(write);
    }

    private async ValueTask<KvResult<WriteReceipt>> TracedWriteAsync<TAsk>(
        KeyEventKind kind, EntryKey key, TAsk ask, Func<TAsk, StoreKey?, Address, Message> make, CancellationToken cancellationToken)
    {
        using var span = RequestSpan.Start(kind == KeyEventKind.Delete ? "delete" : "put", key);
        return span.End(await SendWriteAsync(kind, key, ask, make, cancellationToken));
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<KvResult<WriteReceipt>> SendWriteAsync<TAsk>(
        KeyEventKind kind, EntryKey key, TAsk ask, Func<TAsk, StoreKey?, Address, Message> make, CancellationToken cancellationToken)
    {
        StoreKey? hashed = GatewayCalls.HashOf(key);
        if (!runtime.TryAsk(
            gateway.Of(hashed),
            (ask, hashed, make),
            static (write, replyTo) => write.make(write.ask, write.hashed, replyTo),
            cancellationToken,
            out var reply))
            return gateway.Busy();
        try
        {
            KvResult<WriteReceipt> result = ((PutResponse)await reply).Result;

            // Only the commit of an upload changes its key, and it does so like a put.
            UploadVerb? upload = ask is PutCall sent ? UploadStep.VerbOf(sent.Put.ContentType, sent.Put.Value) : null;
            if (upload is not (null or UploadVerb.Commit))
                return result;
            events.Record(upload is null ? kind : KeyEventKind.Put, key, result, ask is PutCall own ? own.Options.Connection : 0);
            if (node.Traffic.Keys is { } keys && result.IsSuccess)
                keys.Add(key, kind == KeyEventKind.Update ? null : ask is PutCall call ? call.Put.Value.Length : 0);
            node.Readiness.Siblings.Observe(key, hashed?.Hash ?? 0, result);
            return result;
        }
        catch (NodeStoppedException)
        {
            return gateway.Stopped(KvOutcome.Indeterminate);
        }
        catch (OperationCanceledException)
        {
            events.Record(kind, key, NodeErrors.NoResponse("The caller has stopped waiting.", isRead: false));
            throw;
        }
    }

    private readonly record struct PutCall(EntryKey Key, PutRequest Put, RequestOptions Options);
}
