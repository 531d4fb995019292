using System.Diagnostics;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;
using Google.Protobuf;

namespace AkkaKv.Wire.Tests.Codec;

/// <summary>The span of a sampled request travels in its envelope.</summary>
public sealed class TracedRequestTests
{
    [Fact]
    public void The_requests_to_a_leader_keep_the_trace_of_each()
    {
        var request = new LeaderRequest(new LogName(1, 0), Term: 1, new LogRequestId(1, 1, 1), new LocateTask(Suspects: false));
        var batch = new LeaderRequests([request, request], new Address(MessageGenerator.Sender, ActorRole.Origin, 0));

        Decoded(Encoded(new TracedRequest(batch, Parent: default) { ItemParents = [default, Parent] }))
            .ShouldBeOfType<TracedRequest>().ItemParents.ShouldBe([default, Parent]);
    }

    [Fact]
    public void A_trace_reaches_the_receiver_and_a_malformed_one_is_ignored()
    {
        var read = new ReplicaReadRequest(StoreKey.Of("b", "k"u8), 5, new Address(MessageGenerator.Sender, ActorRole.Request, 9));
        var traced = new TracedRequest(read, Parent);

        Decoded(Encoded(traced)).ShouldBe(traced);
        WireCodec.Instance.RefusalOf(new Received(ActorRole.Replica, 0, traced), partitions: 1).ShouldBeNull();
        WireCodec.Instance.RefusalOf(new Received(ActorRole.Caller, 0, traced), partitions: 1).ShouldNotBeNull();

        V1.Envelope malformed = V1.Envelope.Parser.ParseFrom(Encoded(read));
        malformed.TraceParent = ByteString.CopyFrom(1, 2, 3);
        Decoded(malformed.ToByteArray()).ShouldBe(read);
    }

    [Fact]
    public void The_trace_of_a_response_is_ignored()
    {
        var response = new ReplicaMergeResponse(5, ReplicaOutcome.Done);

        Decoded(Encoded(new TracedRequest(response, Parent))).ShouldBe(response);
    }

    private static ActivityContext Parent => new(
        ActivityTraceId.CreateFromBytes("0123456789abcdef"u8), ActivitySpanId.CreateFromBytes("ABCDEFGH"u8),
        ActivityTraceFlags.Recorded, isRemote: true);

    private static Message Decoded(byte[] body)
    {
        WireCodec.Instance.TryDecode(MessageGenerator.Sender, body, out Received received).ShouldBeTrue();
        return received.Message;
    }

    private static byte[] Encoded(Message message, ActorRole role = ActorRole.Replica, ulong number = 3)
    {
        using var buffer = new FrameBuffer(1024);
        WireCodec.Instance.Encode(MessageGenerator.Sender, role, number, message, buffer);
        return buffer.Written.ToArray();
    }
}
