using System.Net;
using AkkaKv.Api.Spelling;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Legacy;

/// <summary>The calls between facades as RESP in the relay, while a member may run an earlier release.</summary>
internal sealed class RelayedFacadeCalls(ILegacyRelay relay, TimeSpan timeout) : IFacadeCalls
{
    public static Reply EndpointCall { get; } = Reply.Array("endpoint.v1");

    /// <summary>The name of the node follows.</summary>
    public static Reply StoppingCall { get; } = Reply.Join([Reply.Header('*', 2), "stopping.v1"]);

    public async Task<long> PublishAsync(string node, byte[] channel, byte[] message)
    {
        Reply count = await CallAsync(node, Reply.Array("publish", Reply.Bulk(channel), Reply.Bulk(message)));
        return count.Bytes.Span is [(byte)':', ..] ? count.Number : 0;
    }

    public async Task<DnsEndPoint?> EndpointOfAsync(string node) => await CallAsync(node, EndpointCall) is { IsError: false } reply
        && RequestParser.ReadAll(reply.Bytes) is [{ Count: 3 } one] && StrictText.TryDecode(one[1], out string? host)
            ? new DnsEndPoint(host, (ushort)one.Integer(2))
            : null;

    public async Task<ReadOnlyMemory<byte>> AskAsync(string node, ReadOnlyMemory<byte> call) => (await CallAsync(node, new(call))).Bytes;

    public Task AnnounceStopAsync(string node) => CallAsync(node, Reply.Join([StoppingCall, relay.Self]));

    private async Task<Reply> CallAsync(string node, Reply call) => new((await relay.CallAsync(node, call.Bytes, timeout)).ValueOrDefault);
}
