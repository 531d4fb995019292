using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Serving.Budget;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.Grpc;

/// <summary>The reservations of one call, and its way to the node. A feature of its request.</summary>
internal sealed class CallState(RouteServices shared, HttpContext http) : IDisposable
{
    /// <summary>The values of a response, and their copy in the web server's buffer.</summary>
    private const int ResponseCopies = 2;

    // Beside the key and the value: the longest context, and the small fields.
    private const int OtherFieldsBytes = 32 << 10;

    private long reserved;
    private ResponseLease? lease;

    public RouteServices Shared => shared;

    public HttpContext Http => http;

    public IAkkaKvNode Node => shared.Node.Value;

    public KvEndpoint Entries => shared.Entries.Value;

    public RequestGate Gate => RequestGate.Of(Node);

    public ResponseLease Lease => lease ??= Gate.Responses.Open(hasPlace: true);

    public bool IsUpdate { get; set; }

    public long ResponseBytes { get; private set; }

    public static CallState Of(HttpContext context) => context.Features.GetRequiredFeature<CallState>();

    public static CallState Of(ServerCallContext context) => Of(context.GetHttpContext());

    /// <summary>Reads the request's message within the budget, checks it, and leaves it for the library.</summary>
    public async Task<ProblemDocument?> ReceiveAsync(MessageDescriptor type)
    {
        // A watch has no value, and keeps its reservation for a long time.
        int bytesMax = (type == V1.WatchRequest.Descriptor ? 0 : Node.Limits.ValueBytesMax) + Node.Limits.KeyBytesMax + OtherFieldsBytes;
        try
        {
            (byte[] bytes, reserved, ProblemDocument? problem) = await Entries.Bodies.ReadMessageAsync(http, bytesMax, CheckPrefix);
            http.Features.Set<IRequestBodyPipeFeature>(new Received(PipeReader.Create(new ReadOnlySequence<byte>(bytes))));
            return problem ?? MessageCheck.ProblemOf(bytes, type);
        }
        catch (IOException unreadable)
        {
            return RequestBodies.ProblemOf(unreadable, http);
        }

        // A prefix that arrives in pieces is checked with the whole message.
        ProblemDocument? CheckPrefix(ReadOnlySequence<byte> first, ref int? length)
        {
            var reader = new SequenceReader<byte>(first);
            if (!reader.TryRead(out _) || !reader.TryReadBigEndian(out int announced))
                return null;
            if ((uint)announced > bytesMax - MessageCheck.PrefixBytes)
                return Problems.ValueTooLarge(null, Node.Limits.ValueBytesMax);
            length = MessageCheck.PrefixBytes + announced;
            bool isPut = type == V1.PutRequest.Descriptor || type == V1.BatchPutRequest.Descriptor;
            return isPut && Entries.Writes.Window.IsClosedFor(announced) ? Problems.Of(Gate.Shed(WriteWindow.Limit)) : null;
        }
    }

    /// <summary>Reserves the memory of a read's response.</summary>
    public async ValueTask<T> HoldAsync<T>(T response)
        where T : IMessage
    {
        ResponseBytes = response.CalculateSize();
        if (ResponseBytes <= ResponseBudget.SmallBytes)
        {
            lease?.Dispose();
            return response;
        }

        // This may be an event loop.
        await Task.Yield();
        return Lease.TryHold(ResponseCopies * ResponseBytes) ? response : throw CallErrors.ExceptionOf(Gate.Responses.Busy());
    }

    public void Dispose()
    {
        if (reserved > 0)
            Gate.Release(reserved);
        lease?.Dispose();
    }

    private sealed record Received(PipeReader Reader) : IRequestBodyPipeFeature;
}
