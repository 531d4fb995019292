using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages by which the previous release asks for turns, and their bytes.</summary>
internal static class TurnMessages
{
    public static void Pack(ref PackedWriter writer, TurnRequest request)
    {
        writer.Block(request.Key.Span);
        writer.Number((uint)request.Verb);
        writer.Fixed((ulong)request.SentAt.Ticks);
        writer.Address(request.ReplyTo);
        writer.Flag(request.HasOtherOwner);
    }

    public static TurnRequest UnpackRequest(ref PackedReader reader) => new(
        reader.Key(),
        (TurnVerb)Fields.IntOf(reader.Number32(), 0, (int)TurnVerb.Release, "the verb of a turn"),
        new TimeSpan((long)reader.Fixed()),
        reader.Address())
    {
        HasOtherOwner = reader.Flag(),
    };

    public static void Pack(ref PackedWriter writer, TurnResponse response)
    {
        writer.Node(response.Owner);
        writer.Flag(response.IsGranted);
        writer.Fixed((ulong)response.SentAt.Ticks);
        writer.Flag(response.IsStopping);
    }

    public static TurnResponse UnpackResponse(ref PackedReader reader) =>
        new(reader.Node(), reader.Flag(), new TimeSpan((long)reader.Fixed())) { IsStopping = reader.Flag() };
}
