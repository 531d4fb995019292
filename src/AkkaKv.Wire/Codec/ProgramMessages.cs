using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages between the origin of a transaction and its executor, and their bytes.</summary>
internal static class ProgramMessages
{
    public static readonly MessageRegistration[] All =
    [
        new PackedRegistration<ProgramRequest>
        {
            Case = BodyCase.ProgramRequest,
            Version = WireCodec.VersionOfParallelCommits,
            TakenBy = [ActorRole.Transactions],
            Class = request => ClassRules.BySize(request.Body.Length),
            Response = new(typeof(ProgramResponse), request => request.ReplyTo),
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackProgramRequest,
        },
        new PackedRegistration<ProgramResponse>
        {
            Case = BodyCase.ProgramResponse,
            Version = WireCodec.VersionOfParallelCommits,
            TakenBy = [ActorRole.Transactions],
            Class = response => ClassRules.BySize(response.Result.Length),
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackProgramResponse,
        },
        new PackedRegistration<ConsentRequest>
        {
            Case = BodyCase.ConsentRequest,
            Version = WireCodec.VersionOfParallelCommits,
            TakenBy = [ActorRole.Transactions],
            Class = request => ClassRules.BySize(request.Result.Length),
            Response = new(typeof(ConsentResponse), request => request.ReplyTo),
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackConsentRequest,
        },
        new PackedRegistration<ConsentResponse>
        {
            Case = BodyCase.ConsentResponse,
            Version = WireCodec.VersionOfParallelCommits,
            TakenBy = [ActorRole.Transactions],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            Packer = Pack,
            Unpacker = UnpackConsentResponse,
        },
    ];

    private static void Pack(ref PackedWriter writer, ProgramRequest request)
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

    private static ProgramRequest UnpackProgramRequest(ref PackedReader reader) =>
        new(reader.Key(), reader.Number32(), reader.Bytes(), reader.Fixed(), reader.Address())
        {
            BeganTicks = (long)Math.Min(reader.Fixed(), (ulong)DateTimeOffset.MaxValue.Ticks),
            IsRepeated = reader.Flag(),
            UnrecordedUntil = ElectionMessages.TimeOf((long)reader.Fixed()),
        };

    private static void Pack(ref PackedWriter writer, ProgramResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Count((int)response.State);
        writer.Block(response.Result.Span);
        writer.Fixed((ulong)response.Now.Ticks);
    }

    private static ProgramResponse UnpackProgramResponse(ref PackedReader reader) => new(
        reader.Fixed(),
        (ProgramState)reader.Count(0, (int)ProgramState.Unknown, "the state of a program is known"),
        reader.Bytes(),
        ElectionMessages.TimeOf((long)reader.Fixed()));

    private static void Pack(ref PackedWriter writer, ConsentRequest request)
    {
        writer.Fixed(request.Ticket);
        writer.Fixed(request.Group);
        writer.Fixed(request.Decision.Record);
        writer.Number(request.Decision.Sequence);
        writer.Block(request.Result.Span);
        writer.Address(request.ReplyTo);
        writer.Flag(request.HasWideQuorum);
    }

    private static ConsentRequest UnpackConsentRequest(ref PackedReader reader) =>
        new(reader.Fixed(), reader.Fixed(), new DecisionId(reader.Fixed(), reader.Number()), reader.Bytes(), reader.Address())
        {
            HasWideQuorum = reader.Flag(),
        };

    private static void Pack(ref PackedWriter writer, ConsentResponse response)
    {
        writer.Fixed(response.Ticket);
        writer.Fixed(response.Group);
        writer.Flag(response.IsGiven);
    }

    private static ConsentResponse UnpackConsentResponse(ref PackedReader reader) => new(reader.Fixed(), reader.Fixed(), reader.Flag());
}
