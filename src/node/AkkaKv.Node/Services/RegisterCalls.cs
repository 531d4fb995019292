using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Sends requests and operations on strong keys to their gateway.</summary>
internal sealed class RegisterCalls(INodeRuntime runtime, GatewayCalls gateways)
{
    public async ValueTask<KvResult<StrongResult>> AskAsync(StrongRequest request, CommandOperation? operation)
    {
        StoreKey? hashed = GatewayCalls.HashOf(new EntryKey(request.Bucket, request.Steps[0].Key));
        try
        {
            bool isAsked = runtime.TryAsk(
                gateways.Of(hashed),
                (request, hashed, operation),
                static (ask, replyTo) => new GatewayStrongRequest(ask.request, replyTo, ask.hashed) { Operation = ask.operation },
                CancellationToken.None,
                out var reply);
            return isAsked ? ((RegisterResponse)await reply).Result : gateways.Busy();
        }
        catch (NodeStoppedException)
        {
            return gateways.Stopped(request.IsRead ? KvOutcome.NotAttempted : KvOutcome.Indeterminate);
        }
    }

    /// <summary>Runs a command, and responds as for an ordinary key.</summary>
    public async ValueTask<GatewayOperationResponse> RunAsync(EntryKey key, CommandOperation operation, RequestOptions options)
    {
        StepKind kind = RegisterRequest.StepOf(operation);
        if (!StrongKeys.RequestOf(key, new StrongStep(kind, key.Name), context: null, options).TryGetValue(out var request, out var error)
            || !(await AskAsync(request, operation)).TryGetValue(out StrongResult? done, out error))
            return new(error);
        (var result, long version) = (new OperationResult(done.Steps[0].Value), done.Steps[0].Version);
        if (request.IsRead || !done.Succeeded)
            return new(result);
        WriteReceipt receipt = StrongKeys.ReceiptOf(key, new StepResult(version));
        return new(result with { Change = version == 0 ? KeyEventKind.Delete : KeyEventKind.Put }, receipt);
    }
}
