using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Runs;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of runs, between the protocol's records and their bytes.</summary>
internal static class BatchMessages
{
    public static void Pack(ref PackedWriter writer, BatchRequest batch)
    {
        writer.Node(batch.Requests[0].Route.Origin);
        writer.Node(batch.Requests[0].Route.Owner);
        writer.Count(batch.Requests.Length);
        foreach (OrderRequest request in batch.Requests)
            OrderMessages.PackAfterRoute(ref writer, request);
        writer.Flag(batch.Reserves);
    }

    public static BatchRequest UnpackBatchRequest(ref PackedReader reader)
    {
        var route = new OrderRoute(reader.Node(), reader.Node());
        var requests = new OrderRequest[reader.Length(1, GatewayRunRequest.CommandsMax)];
        for (int at = 0; at < requests.Length; at++)
            requests[at] = OrderMessages.UnpackAfterRoute(ref reader, route);
        return new(requests, reader.Flag());
    }

    public static void Pack(ref PackedWriter writer, BatchResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Count(response.Taken);
    }

    public static BatchResponse UnpackBatchResponse(ref PackedReader reader) => new(reader.Fixed(), CommandsOf(ref reader));

    public static void Pack(ref PackedWriter writer, BatchDecided decided)
    {
        writer.Fixed(decided.Ticket);
        writer.Count(decided.Count);
    }

    public static BatchDecided UnpackBatchDecided(ref PackedReader reader) => new(reader.Fixed(), CommandsOf(ref reader));

    private static int CommandsOf(ref PackedReader reader) =>
        reader.Count(0, GatewayRunRequest.CommandsMax, "a batch has at most 256 commands");

    public static void Pack(ref PackedWriter writer, CopiesRequest request)
    {
        writer.Count(request.Keys.Length);
        foreach ((StoreKey key, bool withObject) in request.Keys)
        {
            writer.Block(key.Span);
            writer.Flag(withObject);
        }

        writer.Number((ulong)request.Epoch);
        writer.Fixed(request.Ticket);
        writer.Address(request.ReplyTo);
    }

    public static CopiesRequest UnpackCopiesRequest(ref PackedReader reader)
    {
        var keys = new CopyQuery[reader.Length(max: CopiesRequest.KeysMax)];

        // The keys share one array, because none outlives its request.
        PackedReader ahead = reader;
        int bytes = 0;
        for (int at = 0; at < keys.Length; at++, ahead.Flag())
            bytes += ahead.Block().Length;
        Memory<byte> free = new byte[bytes];
        foreach (ref CopyQuery query in keys.AsSpan())
        {
            ReadOnlySpan<byte> key = reader.Block();
            key.CopyTo(free.Span);
            query = new CopyQuery(Fields.KeyOf(free[..key.Length]), reader.Flag());
            free = free[key.Length..];
        }

        return new(keys, reader.Epoch(), reader.Fixed(), reader.Address());
    }

    public static void Pack(ref PackedWriter writer, CopiesResponse response)
    {
        writer.Count(response.Copies.Length);
        foreach (KeyCopy copy in response.Copies)
        {
            writer.Number(copy.Term);
            writer.Flag(copy.Leads);
            writer.Fixed(copy.Version);
            writer.Block(copy.Object.Span);
        }

        writer.Node(response.Owner);
        writer.Fixed(response.Ticket);
        writer.Count(response.Loops);
    }

    public static CopiesResponse UnpackCopiesResponse(ref PackedReader reader)
    {
        var copies = new KeyCopy[reader.Length(max: CopiesRequest.KeysMax)];
        for (int at = 0; at < copies.Length; at++)
            copies[at] = new KeyCopy(reader.Number32(), reader.Flag(), reader.Fixed(), reader.Bytes());
        return new(reader.Node(), reader.Fixed(), ElectionMessages.LoopsOf(reader.Number32()), copies);
    }
}
