using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Links;

/// <summary>The node behind the gateway's ends of all links. Safe for several threads.</summary>
internal interface ILinkHost
{
    /// <summary>Calls <paramref name="reply"/> once, on any thread.</summary>
    /// <returns>False when the message is no request.</returns>
    bool TryAnswer(IKvMessage request, Action<IKvMessage> reply);

    /// <summary>Reserves the memory of a request that arrives in pieces.</summary>
    KvResult<IDisposable> HoldRequest(int bytes);

    /// <summary>Reserves the memory of a response that leaves in pieces.</summary>
    KvResult<IDisposable> HoldResponse(int bytes);
}

/// <summary>The gateway's end of the link to one client: runs its calls, and sends their responses.</summary>
internal sealed class GatewayEnd(ILinkHost host, IActorRef client, int frameBytesMax) : LinkEnd(client, frameBytesMax)
{
    private int _running;

    /// <inheritdoc/>
    protected override bool HasCalls => _running > 0;

    /// <inheritdoc/>
    protected override void OnMessage(long call, IKvMessage message)
    {
        IActorRef self = Self;
        if (host.TryAnswer(message, response => self.Tell(new Answered(call, response), ActorRefs.NoSender)))
            _running++;
        else
            Refuse(call, new KvError(KvErrorCode.NotReady, $"A link carries no {message.GetType().Name}. Nothing was done."));
    }

    /// <inheritdoc/>
    protected override void OnLocal(object message)
    {
        if (message is not Answered answered)
        {
            Unhandled(message);
            return;
        }

        _running--;
        Respond(answered.Call, answered.Response);
    }

    /// <inheritdoc/>
    protected override bool Admits(long call, int length, out IDisposable? reservation)
    {
        if (!host.HoldRequest(length).TryGetValue(out reservation, out KvError? refusal))
            Refuse(call, refusal);
        return refusal is null;
    }

    // A read can be repeated when there is memory again. The result of a write cannot, so it leaves beside the budget.
    private void Respond(long call, IKvMessage response)
    {
        KvError? error = Encode(response, out string manifest, out ArraySegment<byte> bytes);
        KvResult<IDisposable> held = error is null && IsLarge(bytes.Count) ? host.HoldResponse(bytes.Count) : default;
        if (error is not null)
            Refuse(call, response is KvGetResponse ? error : error with { Outcome = KvOutcome.Indeterminate });
        else if (response is KvGetResponse or KvKeysResponse && held.Error is { } busy)
            Refuse(call, busy);
        else
            Send(call, manifest, bytes, held.ValueOrDefault);
    }

    private void Refuse(long call, KvError error) => Respond(call, new KvFailure(error, Manifest: "", KvUnknown.NewestVersion));

    private sealed record Answered(long Call, IKvMessage Response) : INoSerializationVerificationNeeded;
}
