using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Runs;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of runs, between the protocol's records and their bytes.</summary>
internal static class BatchMessages
{
    public static readonly MessageRegistration[] All =
    [
        new PackedRegistration<BatchRequest>
        {
            Case = BodyCase.BatchRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Batches],
            Class = batch => ClassRules.BySize(int.CreateSaturating(batch.Requests.Sum(static one => one.Operation.Bytes))),
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackBatchRequest,
        },
        new PackedRegistration<BatchResponse>
        {
            Case = BodyCase.BatchResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Runs],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackBatchResponse,
        },
        new PackedRegistration<BatchDecided>
        {
            Case = BodyCase.BatchDecided,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Batches],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackBatchDecided,
        },
        new PackedRegistration<CopiesRequest>
        {
            Case = BodyCase.CopiesRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Batches],
            Class = ClassRules.Data,
            Response = new(typeof(CopiesResponse), request => request.ReplyTo),
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackCopiesRequest,
        },
        new PackedRegistration<CopiesResponse>
        {
            Case = BodyCase.CopiesResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Runs],
            Class = response => ClassRules.BySize(response.Copies.Sum(static copy => copy.Object.Length)),
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackCopiesResponse,
        },
    ];

    private static void Pack(ref PackedWriter writer, BatchRequest batch)
    {
        writer.Node(batch.Requests[0].Route.Origin);
        writer.Node(batch.Requests[0].Route.Owner);
        writer.Count(batch.Requests.Length);
        foreach (OrderRequest request in batch.Requests)
            OrderMessages.PackAfterRoute(ref writer, request);
        writer.Flag(batch.Reserves);
    }

    private static BatchRequest UnpackBatchRequest(ref PackedReader reader)
    {
        var route = new OrderRoute(reader.Node(), reader.Node());
        var requests = new OrderRequest[reader.Length(1, GatewayRunRequest.CommandsMax)];
        for (int at = 0; at < requests.Length; at++)
            requests[at] = OrderMessages.UnpackAfterRoute(ref reader, route);
        return new(requests, reader.Flag());
    }

    private static void Pack(ref PackedWriter writer, BatchResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Count(response.Taken);
    }

    private static BatchResponse UnpackBatchResponse(ref PackedReader reader) => new(reader.Fixed(), CommandsOf(ref reader));

    private static void Pack(ref PackedWriter writer, BatchDecided decided)
    {
        writer.Fixed(decided.Ticket);
        writer.Count(decided.Count);
    }

    private static BatchDecided UnpackBatchDecided(ref PackedReader reader) => new(reader.Fixed(), CommandsOf(ref reader));

    private static int CommandsOf(ref PackedReader reader) =>
        reader.Count(0, GatewayRunRequest.CommandsMax, "a batch has at most 256 commands");

    private static void Pack(ref PackedWriter writer, CopiesRequest request)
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

    private static CopiesRequest UnpackCopiesRequest(ref PackedReader reader)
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

    private static void Pack(ref PackedWriter writer, CopiesResponse response)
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

    private static CopiesResponse UnpackCopiesResponse(ref PackedReader reader)
    {
        var copies = new KeyCopy[reader.Length(max: CopiesRequest.KeysMax)];
        for (int at = 0; at < copies.Length; at++)
            copies[at] = new KeyCopy(reader.Number32(), reader.Flag(), reader.Fixed(), reader.Bytes());
        return new(reader.Node(), reader.Fixed(), ElectionMessages.LoopsOf(reader.Number32()), copies);
    }
}
