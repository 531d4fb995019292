using System.Text;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Tests.Bench.Targets;

public sealed class EtcdGrpcTargetTests
{
    private const byte Data = 0, Headers = 1, Settings = 4, Ping = 6, GoAway = 7;

    private static readonly Uri Endpoint = new("http://127.0.0.1:7001");
    private static readonly byte[] Trailers = Frame(Headers, flags: 5, stream: 1, [0x88]);

    [Fact]
    public void A_later_call_has_a_new_stream_and_names_its_headers_by_their_indexes()
    {
        var session = Open(valueBytes: 10);

        Encoding.Latin1.GetString(session.Request(OperationKind.Read, 1).Span).ShouldStartWith("PRI * HTTP/2.0\r\n");

        session.Request(OperationKind.Read, 42).ToArray().ShouldBe(
        [
            .. Frame(Headers, flags: 4, stream: 3, [0xc3, 0xc2, 0xc1, 0xc0, 0xbf, 0xbe]),
            .. Frame(Data, flags: 1, stream: 3, [0, 0, 0, 0, 16, 0x0a, 14, .. "key-0000000042"u8]),
        ]);
    }

    [Fact]
    public void A_large_value_is_sent_in_frames_of_16_KiB()
    {
        var session = Open(valueBytes: 16 << 10);
        session.Request(OperationKind.Write, 1);

        byte[] frames = session.Request(OperationKind.Write, 1)[15..].ToArray();

        frames[..9].ShouldBe([0, 0x40, 0, Data, 0, 0, 0, 0, 3]);
        frames[(9 + (16 << 10))..][..9].ShouldBe([0, 0, 25, Data, 1, 0, 0, 0, 3]);
    }

    [Fact]
    public void Responses_tell_hits_from_misses_and_errors()
    {
        var session = Open(valueBytes: 10);
        byte[] hit = [.. Message([0x0a, 2, 0x18, 7, 0x12, 0]), .. Trailers], miss = [.. Message([0x0a, 2, 0x18, 7]), .. Trailers];

        for (int cut = 0; cut < hit.Length; cut++)
            session.Read(OperationKind.Read, hit.AsSpan(0, cut)).Finding.ShouldBe(Finding.Incomplete, $"cut at {cut}");
        session.Read(OperationKind.Read, hit).ShouldBe(new Verdict(Finding.Found, hit.Length));
        session.Read(OperationKind.Read, miss).Finding.ShouldBe(Finding.Missed);
        session.Read(OperationKind.Write, miss).Finding.ShouldBe(Finding.Written);
        session.Read(OperationKind.Write, Trailers).Error.ShouldBe("grpc error");
        session.Read(OperationKind.Write, Frame(GoAway, 0, 0, new byte[8])).ShouldBe(new Verdict(Finding.Failed, 17, "grpc error", true));
    }

    [Fact]
    public void Settings_and_pings_are_acknowledged_once_with_the_next_call()
    {
        var session = Open(valueBytes: 10);
        session.Request(OperationKind.Write, 1);
        byte[] received = [.. Frame(Settings, 0, 0, []), .. Frame(Ping, 0, 0, [.. "12345678"u8]), .. Message([0x0a, 0]), .. Trailers];

        session.Read(OperationKind.Write, received.AsSpan(..^1));
        session.Read(OperationKind.Write, received);

        session.Request(OperationKind.Write, 1)[..30].ToArray()
            .ShouldBe([.. Frame(Settings, 1, 0, []), .. Frame(Ping, 1, 0, [.. "12345678"u8]), 0, 0, 6, Headers]);
        session.Request(OperationKind.Write, 1).Span[3].ShouldBe(Headers);
    }

    private static IBenchSession Open(int valueBytes) =>
        new EtcdGrpcTarget(new BenchOptions { Target = "etcd", Endpoints = [Endpoint], ValueBytes = valueBytes }).Open(Endpoint);

    private static byte[] Message(byte[] fields) => Frame(Data, flags: 0, stream: 1, [0, 0, 0, 0, (byte)fields.Length, .. fields]);

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, stream, .. payload];
}
