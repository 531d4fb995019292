using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;

namespace AkkaKv.Wire.Codec;

/// <summary>The accepts, votes and results of one turn, between the protocol's records and their bytes.</summary>
internal static class AcceptMessages
{
    // An outbox ends a message earlier.
    public const int ItemsMax = 2048;

    public static void Pack(ref PackedWriter writer, AcceptsRequest request)
    {
        writer.Count(request.Accepts.Length);
        foreach (ref readonly Accept accept in request.Accepts.AsSpan())
        {
            writer.Block(accept.Key.Span);
            writer.Block(accept.Object.Span);
            writer.Fixed(accept.Includes);
            writer.Number(accept.Term);
            writer.Fixed(accept.Ticket);
        }

        writer.Number((ulong)request.Epoch);
        writer.Address(request.ReplyTo);
    }

    public static AcceptsRequest UnpackAcceptsRequest(ref PackedReader reader)
    {
        var accepts = new Accept[reader.Length(1, ItemsMax)];
        foreach (ref Accept accept in accepts.AsSpan())
        {
            accept = new(reader.Key(out ReadOnlyMemory<byte> stored), stored, reader.Fixed(), reader.Number32(), reader.Fixed());
            Fields.Require(!accept.Key.IsStrong, "an ordered write is about an ordinary key", accept.Key);
            Fields.Require(accept.Term > 0, "a term starts at 1", accept.Term);
        }

        return new(accepts, reader.Epoch(), reader.Address());
    }

    public static void Pack(ref PackedWriter writer, AcceptsResponse response)
    {
        writer.Count(response.Tickets.Length);
        foreach (ulong ticket in response.Tickets)
            writer.Fixed(ticket);
    }

    public static AcceptsResponse UnpackAcceptsResponse(ref PackedReader reader)
    {
        var tickets = new ulong[reader.Length(1, ItemsMax)];
        foreach (ref ulong ticket in tickets.AsSpan())
            ticket = reader.Fixed();
        return new(tickets);
    }

    public static void Pack(ref PackedWriter writer, CommandsDone done)
    {
        writer.Count(done.Results.Length);
        foreach ((ulong ticket, OperationResult result) in done.Results)
        {
            bool isStored = ReferenceEquals(result, OperationResult.Stored);
            writer.Fixed(ticket);
            writer.Flag(isStored);
            if (!isStored)
                OrderMessages.PackResult(ref writer, result);
        }

        writer.Fixed((ulong)done.Now.Ticks);
    }

    public static CommandsDone UnpackCommandsDone(ref PackedReader reader)
    {
        var results = new CommandDone[reader.Length(1, ItemsMax)];
        foreach (ref CommandDone done in results.AsSpan())
            done = new(reader.Fixed(), reader.Flag() ? OperationResult.Stored : OrderMessages.UnpackResult(ref reader));
        return new(results, Fields.TimeOf((long)reader.Fixed()));
    }
}
