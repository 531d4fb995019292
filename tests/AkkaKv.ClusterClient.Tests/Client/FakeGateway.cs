using System.Collections.Concurrent;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Tests.Client;

/// <summary>A gateway that answers as a test says, and counts what it received.</summary>
internal sealed class FakeGateway : UntypedActor, ILinkHost
{
    private readonly Func<object, object?> _answer;
    private readonly ConcurrentQueue<object> _received;
    private readonly GatewayLinks _links;

    public FakeGateway(Func<object, object?> answer, ConcurrentQueue<object> received) =>
        (_answer, _received, _links) = (answer, received, new GatewayLinks(Context, this));

    public static Props Props(Func<object, object?> answer, ConcurrentQueue<object> received) =>
        Akka.Actor.Props.Create(() => new FakeGateway(answer, received));

    public bool TryAnswer(IKvMessage request, Action<IKvMessage> reply)
    {
        _received.Enqueue(request);
        if (_answer(request) is IKvMessage response)
            reply(response);
        return true;
    }

    public KvResult<IDisposable> HoldRequest(int bytes) => KvResult<IDisposable>.Success(Stream.Null);

    public KvResult<IDisposable> HoldResponse(int bytes) => HoldRequest(bytes);

    protected override void OnReceive(object message) => _links.TryTake(message);
}
