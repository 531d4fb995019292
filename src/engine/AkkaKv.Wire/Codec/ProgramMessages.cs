using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages between the origin of a transaction and its executor, and their bytes.</summary>
internal static class ProgramMessages
{
    public static void Pack(ref PackedWriter writer, ProgramRequest request)
    {
        writer.Block(request.Key.Span);
        writer.Number(request.Term);
        writer.Block(request.Body.Span);
        writer.Fixed(request.Ticket);
        writer.Address(request.ReplyTo);
        writer.Fixed((ulong)request.BeganTicks);
        writer.Flag(request.IsRepeated);
        writer.Fixed((ulong)request.UnrecordedUntil.Ticks);
    }

    public static ProgramRequest UnpackProgramRequest(ref PackedReader reader) =>
        new(reader.Key(), reader.Number32(), reader.Bytes(), reader.Fixed(), reader.Address())
        {
            BeganTicks = (long)Math.Min(reader.Fixed(), (ulong)DateTimeOffset.MaxValue.Ticks),
            IsRepeated = reader.Flag(),
            UnrecordedUntil = Fields.TimeOf((long)reader.Fixed()),
        };

    public static void Pack(ref PackedWriter writer, ProgramResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Count((int)response.State);
        writer.Block(response.Result.Span);
        writer.Fixed((ulong)response.Now.Ticks);
    }

    public static ProgramResponse UnpackProgramResponse(ref PackedReader reader) => new(
        reader.Fixed(),
        (ProgramState)reader.Count(0, (int)ProgramState.Unknown, "the state of a program is known"),
        reader.Bytes(),
        Fields.TimeOf((long)reader.Fixed()));

    public static void Pack(ref PackedWriter writer, ConsentRequest request)
    {
        writer.Fixed(request.Ticket);
        writer.Fixed(request.Group);
        writer.Fixed(request.Decision.Record);
        writer.Number(request.Decision.Sequence);
        writer.Block(request.Result.Span);
        writer.Address(request.ReplyTo);
        writer.Flag(request.HasWideQuorum);
    }

    public static ConsentRequest UnpackConsentRequest(ref PackedReader reader) =>
        new(reader.Fixed(), reader.Fixed(), new DecisionId(reader.Fixed(), reader.Number()), reader.Bytes(), reader.Address())
        {
            HasWideQuorum = reader.Flag(),
        };

    public static void Pack(ref PackedWriter writer, ConsentResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Fixed(response.Group);
        writer.Flag(response.IsGiven);
    }

    public static ConsentResponse UnpackConsentResponse(ref PackedReader reader) => new(reader.Fixed(), reader.Fixed(), reader.Flag());
}
