using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Transactions;

/// <summary>Gives a step to the gateway, as a request of its own. Its result is a <see cref="GatewayOperationResponse"/>.</summary>
/// <remarks>
/// A step takes this way if its primary is behind a third node, or if any owner may serve its register. The gateway also refuses a step
/// that is invalid, or one too many.
/// </remarks>
internal sealed class SingleSteps(GatewayOptions gateway, LoopPartitions partitions)
{
    // No message within an event loop is dropped, so a call to its own gateway needs no timer.
    public void Send(IActorContext context, in KeyCall call, ulong ticket)
    {
        var request = new GatewayOperationRequest(call.Name, call.Step, call.Options, context.Self, call.Key) { Ticket = ticket };
        Address own = context.Self with { Role = ActorRole.Gateway };
        if (!call.Key.IsStrong)
        {
            context.Send(own, request);
            return;
        }

        // The gateway may choose another owner, and the later steps must find the hold there.
        if (call.Step.Verb == TransactionVerb.Hold)
            call.To?.IsAtPrimary = false;
        Address atRegister = own with { Number = (ulong)(partitions.PartitionOf(call.Key) % gateway.Gateways) };
        context.Spawn(ActorRole.Request, new RegisterCall(request, atRegister, patience: 2 * (request.Options.Timeout ?? gateway.Timeout)));
    }

    /// <summary>The response of a register has no ticket, so each such call has an address of its own.</summary>
    /// <param name="patience">It only matters when a full inbox drops the request or its response.</param>
    private sealed class RegisterCall(GatewayOperationRequest call, Address gateway, TimeSpan patience) : Actor
    {
        public override void Start(IActorContext context)
        {
            context.StartTimer(patience, new RegisterResponse(TransactionErrors.Undecided()));

            StoreKey key = call.Hashed!;
            StrongRequest request = RegisterRequest.Naming(key, call.Options.Timeout);
            context.Send(gateway, new GatewayStrongRequest(request, context.Self, key) { Operation = call.Operation });
        }

        public override void Receive(IActorContext context, Message message)
        {
            if (message is not RegisterResponse done)
                return; // Reply to a different request; ignore.
            context.Send(call.ReplyTo, new GatewayOperationResponse(done.ToStepResult()) { Ticket = call.Ticket });
            context.Stop();
        }
    }
}
