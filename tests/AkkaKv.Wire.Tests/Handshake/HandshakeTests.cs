using AkkaKv.Core.Kernel;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Wire.Tests.Handshake;

public sealed class HandshakeTests
{
    private const int Now = Hello.ProtocolVersion;

    private static readonly Hello FromB = new(Now, Now + 1, "c", "b", "a", 256, MessageClass.Bulk, 0xAB);

    [Fact]
    public void Both_sides_words_come_back()
    {
        HandshakeCodec.ReadHello(Written(buffer => HandshakeCodec.Write(FromB, buffer))).ShouldBe(FromB);
        var answer = new HelloAnswer(FromB, "no") { IsUnknownNode = true };
        HandshakeCodec.ReadAnswer(Written(buffer => HandshakeCodec.Write(answer, buffer))).ShouldBe(answer);
        HandshakeCodec.ReadAnswer(Written(buffer => HandshakeCodec.Write(answer with { Refusal = null }, buffer))).Refusal.ShouldBeNull();
    }

    [Theory]
    [InlineData("b\n2026-11-30T22:59:50.007Z error 1002 a forged")]
    [InlineData("b\u001b[2J")]
    [InlineData("b\uFFFD")]
    public void A_name_that_could_write_into_a_log_is_refused(string name)
    {
        foreach (Hello hello in new[] { FromB with { Node = name }, FromB with { Cluster = name }, FromB with { ExpectedPeer = name } })
        {
            Should.Throw<WireFormatException>(() => HandshakeCodec.ReadHello(Written(buffer => HandshakeCodec.Write(hello, buffer))))
                .Message.ShouldEndWith("must be UTF-8 without control characters; found other text.");
        }
    }

    [Fact]
    public void It_is_found_only_when_it_is_whole()
    {
        byte[] whole = Written(buffer => HandshakeCodec.Write(FromB, buffer));
        for (int length = 0; length < whole.Length; length++)
        {
            HandshakeCodec.TryFind(whole.AsSpan(0, length), out int needed).ShouldBeFalse();
            needed.ShouldBeGreaterThan(length);
        }

        HandshakeCodec.TryFind([.. whole, 1, 2, 3], out int bytes).ShouldBeTrue();
        bytes.ShouldBe(whole.Length);
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    [InlineData(3UL)]
    public void Noise_is_a_format_error_and_nothing_else(ulong seed)
    {
        var random = new RandomSource(seed);
        byte[] whole = Written(buffer => HandshakeCodec.Write(new HelloAnswer(FromB, "because"), buffer));
        for (int i = 0; i < 20_000; i++)
        {
            byte[] body = whole[(HandshakeCodec.Magic.Length + FrameCodec.HeaderBytes)..];
            for (int flips = random.Next(6); flips >= 0; flips--)
                body[random.Next(body.Length)] ^= (byte)(1 + random.Next(255));
            byte[] bytes = [.. whole[..(HandshakeCodec.Magic.Length + FrameCodec.HeaderBytes)], .. body[..random.Next(body.Length + 1)]];
            Hostile(() => HandshakeCodec.ReadAnswer(bytes));
            Hostile(() => HandshakeCodec.ReadHello(bytes));
        }
    }

    [Fact]
    public void Another_protocol_is_recognised_by_its_first_byte() =>
        Should.Throw<WireFormatException>(() => HandshakeCodec.TryFind("G"u8, out _)).Message.ShouldContain("found 'G'");

    [Fact]
    public void A_large_handshake_is_refused_from_its_header() =>
        Should.Throw<WireFormatException>(() => HandshakeCodec.TryFind([.. HandshakeCodec.Magic, 1, 16, 0, 0, 0, 0, 0, 0], out _)).Message.ShouldContain("4097");

    [Fact]
    public void What_fits_is_not_refused()
    {
        var a = new Hello(Now + 1, Now + 2, "c", "a", "b", 256, MessageClass.Bulk, FromB.ClusterId);
        a.RefusalOf(FromB).ShouldBeNull();
        (a with { ProtocolMin = Now + 2 }).RefusalOf(FromB).ShouldNotBeNull().ShouldContain("Upgrade the older node");
        (a with { Node = "x" }).RefusalOf(FromB).ShouldNotBeNull().ShouldContain("Correct the member list of b");
    }

    [Fact]
    public void Clusters_are_told_apart_by_their_ids_once_both_know_theirs()
    {
        var a = new Hello(Now, Now, "c", "a", "b", 256, MessageClass.Bulk, 0xCD);
        a.RefusalOf(FromB).ShouldNotBeNull().ShouldContain("wrong cluster: a belongs to cluster 'c' with the id 00000000000000cd");
        (a with { ClusterId = 0 }).RefusalOf(FromB).ShouldBeNull();
        a.RefusalOf(FromB with { ClusterId = 0 }).ShouldBeNull();
        a.RefusalOf(FromB with { ClusterId = 0xCD }).ShouldBeNull();
    }

    [Theory]
    [InlineData(0xAB, 9, 9, 0xAB)]
    [InlineData(0xAB, 9, 10, 0)]
    [InlineData(0xAB, 10, 10, 0xAB)]
    [InlineData(0, 10, 10, 0xAB)]
    [InlineData(0, 9, 10, 0)]
    public void An_earlier_release_is_refused_with_the_way_to_upgrade(ulong id, int otherMin, int otherMax, ulong otherId)
    {
        var a = new Hello(Now, Now, "c", "a", "b", 256, MessageClass.Bulk, id);

        string? said = a.RefusalOf(FromB with { ProtocolMin = otherMin, ProtocolMax = otherMax, ClusterId = otherId });

        said.ShouldNotBeNull().ShouldStartWith("b runs an earlier release");
        said.ShouldContain("Stop all members");
    }

    private static byte[] Written(Action<FrameBuffer> write)
    {
        using var buffer = new FrameBuffer(1024);
        write(buffer);
        return buffer.Written.ToArray();
    }

    private static void Hostile(Action read)
    {
        try
        {
            read();
        }
        catch (WireFormatException)
        {
            // The only one that is allowed.
        }
    }
}
