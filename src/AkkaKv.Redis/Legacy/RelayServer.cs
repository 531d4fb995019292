using AkkaKv.Api.Spelling;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Legacy;

/// <summary>Serves what the <see cref="SlotRouter"/> and the <see cref="RelayedFacadeCalls"/> of other nodes send.</summary>
/// <param name="deliver">Gives a message to the subscribers of a channel, and returns their number.</param>
internal sealed class RelayServer(
    ILegacyRelay relay, KeyQueues queues, IFacadeHandler facade, Func<byte[], byte[], int> deliver, RequestGate gate)
{
    public async Task<ReadOnlyMemory<byte>> ServeAsync(ReadOnlyMemory<byte> call)
    {
        bool hasPlace = gate.TryEnter();
        try
        {
            // A busy node must learn that another one stops, too.
            if (call.Span.StartsWith(RelayedFacadeCalls.StoppingCall.Bytes.Span))
                return Avoid(RequestParser.ReadAll(call)[0][1]).Bytes;
            if (call.Span.SequenceEqual(RelayedFacadeCalls.EndpointCall.Bytes.Span))
                return facade.Endpoint is { } own ? Reply.Array(relay.Self, own.Host, $"{own.Port}").Bytes : default;
            if (!hasPlace)
                return RedisException.Of(gate.TooManyRequests()).Reply.Bytes;
            using var memory = new RequestMemory(gate);
            memory.Resize(call.Length);
            // Calls arrive on an event loop.
            if (call.Length > ResponseBudget.SmallBytes)
                await Task.Yield();
            Reply reply = RequestParser.ReadAll(call) switch
            {
                [{ Name: RelayedOperation.MessageName }, ..] message => await RunAsync(RelayedOperation.Decode(message)),
                [{ Name: "publish", Count: 3 } publish] => await Task.Run(() => deliver(publish[1], publish[2])),
                _ => new Reply(await facade.AnswerAsync(call)),
            };
            return reply.Bytes;
        }
        catch (RedisException error)
        {
            return error.Reply.Bytes;
        }
        finally
        {
            if (hasPlace)
                gate.Leave();
        }
    }

    private Reply Avoid(byte[] node)
    {
        relay.Avoid(StrictText.TryDecode(node, out string? name) ? name : throw RedisException.Syntax);
        return Reply.Ok;
    }

    // Each other node limits its clients' pipelines, but together they could take all places of this one.
    private Task<Reply> RunAsync(RelayedOperation relayed) =>
        relayed.IsPipelined && gate.IsCrowded ? throw RedisException.Of(gate.TooManyRequests()) : queues.RunAsync(relayed.Operation);
}
