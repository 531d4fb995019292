using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;
using AkkaKv.Node.Traffic;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <inheritdoc/>
/// <param name="ring">The newest ring; null before the first.</param>
internal sealed class CommandService(
    INodeRuntime runtime, GatewayCalls gateways, GatewayOptions settings, Func<RingSnapshot?> ring, EventLog events, TrafficMeter traffic)
    : ICommandStore
{
    public bool NeedsMajority => settings.CommandsNeedMajority;

    public bool Orders(string bucket, RequestOptions options) => StrongNames.IsStrong(bucket)
        ? ring()?.Formats >= FormatLevel.OrderedWrites
        : ring() is { } known && OrderedCall.IsPossible(known, SettingsOf(known).QuorumOf(bucket, options, known.ReplicaCount));

    // Kept, so that the options are copied only after a change of buckets.
    private GatewayOptions SettingsOf(RingSnapshot known) => settings = settings.With(known.Buckets);

    public async ValueTask<KvResult<CommandReply>> RunAsync(EntryKey key, byte[][] command, bool isResp3, RequestOptions options)
    {
        // An event has the context of its write.
        var operation = new CommandOperation(command, isResp3);
        GatewayOperationResponse done = await AskAsync(key, operation, options with { WithoutContext = !events.IsActive });
        if (!done.Result.TryGetValue(out OperationResult? result, out KvError? error))
        {
            events.Record(operation.Deletes ? KeyEventKind.Delete : KeyEventKind.Put, key, error);
            return error;
        }

        if (result.Change is { } kind && events.IsActive)
            events.Record(kind, key, done.Receipt ?? new WriteReceipt(Tag: null, Context: null, result.Siblings, Quorum: null));
        traffic.Keys?.Add(key, result.Change == KeyEventKind.Delete ? 0
            : operation.Overwrites ? command.Skip(2).Max(static part => part.Length) : null);
        return new CommandReply(result.Reply, result.SiblingsReplaced);
    }

    public async ValueTask<KvError?> HoldAsync(EntryKey key, bool holdsOthers, RequestOptions options) =>
        (await AskAsync(key, new HoldOperation(holdsOthers) { Hold = options.Hold }, options)).Result.Error;

    public async ValueTask ReleaseAsync(EntryKey key, RequestOptions options) =>
        await AskAsync(key, new ReleaseOperation { Hold = options.Hold }, options);

    private ValueTask<GatewayOperationResponse> AskAsync(EntryKey key, OrderedOperation operation, RequestOptions options) =>
        RequestSpan.IsWanted ? TracedSendAsync(key, operation, options) : SendAsync(key, operation, options);

    private async ValueTask<GatewayOperationResponse> TracedSendAsync(EntryKey key, OrderedOperation operation, RequestOptions options)
    {
        string name = operation switch { HoldOperation => "hold", ReleaseOperation => "release", _ => "command" };
        using var span = RequestSpan.Start(name, key);
        GatewayOperationResponse done = await SendAsync(key, operation, options);
        span.End(done.Result);
        return done;
    }

    private async ValueTask<GatewayOperationResponse> SendAsync(EntryKey key, OrderedOperation operation, RequestOptions options)
    {
        if (StrongNames.IsStrong(key.Bucket))
            return await new RegisterCalls(runtime, gateways).RunAsync(key, operation, options);
        StoreKey? hashed = GatewayCalls.HashOf(key);
        if (!runtime.TryAsk(
            gateways.Of(hashed),
            (key, operation, options, hashed),
            static (ask, replyTo) => new GatewayOperationRequest(ask.key, ask.operation, ask.options, replyTo, ask.hashed),
            CancellationToken.None,
            out ValueTask<Message> reply))
            return new(gateways.Busy());
        try
        {
            return (GatewayOperationResponse)await reply;
        }
        catch (NodeStoppedException)
        {
            return new(gateways.Stopped(operation is CommandOperation ? KvOutcome.Indeterminate : KvOutcome.NotAttempted));
        }
    }
}
