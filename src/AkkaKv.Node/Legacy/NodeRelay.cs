using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Legacy;
using AkkaKv.Core.Watching;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.PeerCalls;
using AkkaKv.Node.Services;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Node.Legacy;

/// <summary>
/// The calls of peer protocol 6, whose first byte tells a pull of events, a request of the dashboard and a call of the Redis facade
/// apart. It serves them at every format level, because the members adopt a level at different times.
/// </summary>
/// <param name="fail">Stops the node because of a bug.</param>
#pragma warning disable CS0618 // It is also the adapter for programs that use the obsolete interface.
internal sealed class NodeRelay(INodeRuntime runtime, NodePeers peers, GatewayCalls gateways, Action<Exception> fail)
    : ILegacyRelay, INodeRelay
#pragma warning restore CS0618
{
    private const byte OverviewFormat = 2;

    private readonly Address _actor = new(new NodeId(peers.Self), ActorRole.Relay, 0);

    public string Self => peers.Self;

    public IReadOnlyList<string> ReachablePeers => peers.ReachablePeers;

    public bool HasPeerWithoutStructures => runtime.PeerWithoutStructures is not null;

    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    public IEnumerable<string> ReachableMembersAt(ulong token) => peers.ReachableMembersAt(token);

    public void Avoid(string node) => peers.Avoid(node);

    public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => peers.DeclineForwardsAsync(cancellationToken);

    public async Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout)
    {
        var call = new RelayCallRequest(new NodeId(node), request, timeout, ReplyTo: default);
        if (!runtime.TryAsk(_actor, call, static (call, replyTo) => call with { ReplyTo = replyTo }, default, out ValueTask<Message> reply))
            return NodeErrors.Busy(Self);
        try
        {
            return await reply is RelayResponse response
                ? response.Payload.ToArray()
                : NodeErrors.NoResponse($"The command was sent to {node}, which did not respond.", isRead: false);
        }
        catch (NodeStoppedException)
        {
            return NodeErrors.Stopped(Self, KvOutcome.Indeterminate);
        }
    }

    /// <inheritdoc cref="NodePeers.OverviewOfAsync"/>
    public async Task<ReadOnlyMemory<byte>?> OverviewOfAsync(string node, byte[] json, TimeSpan timeout)
    {
        if ((await CallAsync(node, (byte[])[OverviewFormat, .. json], timeout)).ValueOrDefault is not { } response)
            return null;
        return response is [OverviewFormat, ..] ? response.AsMemory(1) : ReadOnlyMemory<byte>.Empty;
    }

    /// <summary>Pulls for this node's feed.</summary>
    public void Pull(RelayedPull pull) => _ = PostAsync(_actor with { Role = ActorRole.EventFeed }, PullAsync(pull));

    /// <summary>Serves the call of another node.</summary>
    public void Serve(RelayRequest request) => _ = PostAsync(_actor, ServeAsync(request));

    private async Task<Message> PullAsync(RelayedPull pull)
    {
        KvResult<byte[]> response = await CallAsync(pull.Node.Name, EventCodec.EncodePull(new(pull.Log, pull.Next)), pull.Timeout);
        return EventCodec.DecodeBatch(response.ValueOrDefault) is { } batch
            ? new EventPullResponse(pull.Ticket, batch)
            : new EventPullFailed(pull.Ticket);
    }

    private async Task<Message> ServeAsync(RelayRequest request) =>
        new RelayServed(request.ReplyTo, request.Ticket, await ResponseToAsync(request.Payload));

    private async ValueTask<ReadOnlyMemory<byte>> ResponseToAsync(ReadOnlyMemory<byte> call)
    {
        if (EventCodec.DecodePull(call) is { } position)
        {
            EventPullResponse? pulled = await gateways.AskAsync<EventPullResponse>(
                _actor with { Role = ActorRole.EventLog }, caller => new EventPullRequest(position, 0, caller), CancellationToken.None);
            return pulled is null ? default : EventCodec.Encode(pulled.Batch);
        }

        if (call.Span is not [OverviewFormat, ..])
            return Handler is { } serve ? await serve(call) : default;
        ReadOnlyMemory<byte> json = await peers.ServeOverview(call[1..]);
        return json.IsEmpty ? json : (byte[])[OverviewFormat, .. json.Span];
    }

    // With a full inbox the result is lost, as any message may be.
    private async Task PostAsync(Address to, Task<Message> result)
    {
        try
        {
            runtime.TryPost(to, await result);
        }
        catch (Exception cause)
        {
            fail(cause);
        }
    }
}
