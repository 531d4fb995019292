using AkkaKv.Core.Kernel;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Wire.Tests.Codec;

public sealed class ProtoMapperTests
{
    private const string Field = nameof(V1.Envelope.PeerPublishResponse);

    [Fact]
    public void A_member_without_a_field_is_reported_by_name()
    {
        Should.Throw<InvariantException>(() => ProtoMapper.WriterOf<WithOneMore>(Field)).Message.ShouldContain("Extra");
        Should.Throw<InvariantException>(() => ProtoMapper.ReaderOf<WithOneMore>(Field)).Message.ShouldContain("Extra");
    }

    [Fact]
    public void A_field_without_a_member_is_reported_by_name() =>
        Should.Throw<InvariantException>(() => ProtoMapper.WriterOf<WithOneLess>(Field)).Message.ShouldContain("Receivers");

    [Fact]
    public void A_number_that_does_not_fit_its_member_is_a_format_error() =>
        ErrorOf(new() { PeerPublishResponse = new() { Receivers = 1u << 31 } })
            .ShouldContain("PeerPublishResponse.Receivers is 0 to 2147483647; found 2147483648");

    [Fact]
    public void An_unknown_value_of_an_enum_is_a_format_error() =>
        ErrorOf(new() { ReplicaScanRequest = new() { ReplyTo = new() { Role = 1 }, Query = new() { Limit = 1, View = 200 } } })
            .ShouldContain("IndexQuery.View is 0 to");

    [Fact]
    public void A_missing_part_is_a_format_error() =>
        ErrorOf(new() { LogPartRequest = new() }).ShouldContain("LogPartRequest.Keys is set");

    private static string ErrorOf(V1.Envelope envelope) =>
        Should.Throw<WireFormatException>(() => MessageRegistry.Find(envelope.BodyCase)!.Read(envelope, MessageGenerator.Sender)).Message;

    public sealed record WithOneMore(ulong Ticket, int Receivers)
    {
        public bool Extra { get; init; }
    }

    public sealed record WithOneLess(ulong Ticket);
}
