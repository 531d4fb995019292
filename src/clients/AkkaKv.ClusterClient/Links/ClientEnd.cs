using Akka.Actor;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Links;

/// <summary>One attempt of a request. Sent to a <see cref="ClientEnd"/>, and again after <see cref="Forget"/>.</summary>
internal sealed class LinkCall(IKvMessage request)
    : TaskCompletionSource<IKvMessage>(TaskCreationOptions.RunContinuationsAsynchronously), INoSerializationVerificationNeeded
{
    public IKvMessage Request => request;

    /// <summary>0 until the link has sent it. Only the link uses it.</summary>
    public long Number { get; set; }

    /// <summary>Ends a call whose caller no longer waits.</summary>
    public void Forget(IActorRef link)
    {
        if (TrySetCanceled())
            link.Tell(this);
    }
}

/// <summary>The client's end of a link: numbers the calls, and gives each its response.</summary>
internal sealed class ClientEnd(IActorRef gateway, int frameBytesMax) : LinkEnd(gateway, frameBytesMax)
{
    private readonly Dictionary<long, LinkCall> _calls = [];

    // Random, so that the responses for an earlier instance of this actor match no call.
    private long _lastNumber = Random.Shared.NextInt64(int.MaxValue) << 20;

    /// <inheritdoc/>
    protected override bool HasCalls => _calls.Count > 0;

    /// <inheritdoc/>
    protected override void OnLocal(object message)
    {
        switch (message)
        {
            case LinkCall { Task.IsCompleted: false } call: Begin(call); break;
            case LinkCall forgotten:
                _calls.Remove(forgotten.Number);
                Drop(forgotten.Number);
                break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc/>
    protected override bool Admits(long call, int length, out IDisposable? reservation)
    {
        reservation = null;
        return _calls.ContainsKey(call);
    }

    /// <inheritdoc/>
    protected override void OnMessage(long call, IKvMessage message)
    {
        // A refusal may arrive before all pieces of the request have left.
        Drop(call);
        if (_calls.Remove(call, out LinkCall? answered))
            answered.TrySetResult(message);
    }

    private void Begin(LinkCall call)
    {
        if (Encode(call.Request, out string manifest, out ArraySegment<byte> bytes) is { } error)
        {
            call.TrySetResult(new KvFailure(error, manifest, KvUnknown.NewestVersion));
            return;
        }

        _calls.Add(call.Number = ++_lastNumber, call);
        Send(call.Number, manifest, bytes);
    }
}
