using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Memcached;
using AkkaKv.Redis.Tests.Protocol;

namespace AkkaKv.Redis.Tests.Memcached;

public sealed class MemcachedParserTests
{
    private static readonly ParserRuns Runs = new(() => new MemcachedParser(bytesMax: 300), heldBytesMax: 1024);

    private static readonly string[] Corpus =
    [
        "get a  b\r\n", "set a 0 0 2\r\n\r\n\r\n", "cas a 1 -1 0 7 noreply\r\n\r\n", "ms a 1 T5 q\r\nx\r\n", "mn\n", "\n", "ms a 4294967296\r\n",
    ];

    [Theory]
    [InlineData("set a 0 0 4\r\nmn\r\n\r\nget  a\n", "set|a|0|0|4|mn\r\n;get|a;")]
    [InlineData("get a HTTP/b\r\n", "get|a|HTTP/b;")]
    [InlineData("set a 0 0\r\nflush_all\r\n", "CLIENT_ERROR bad command line format")]
    [InlineData("set a 0 0 1\r\nxyz\r\nflush_all\r\n", "CLIENT_ERROR bad data chunk")]
    [InlineData("ms a 301\r\n", "object too large for cache")]
    [InlineData("POST / HTTP/1.1\r\nflush_all\r\n", "CLIENT_ERROR this port is for memcached clients. Use the node's HTTP port.")]
    [InlineData("mn\n \u0080\n", "mn;CLIENT_ERROR this connection began with the text protocol")]
    public void Input_is_understood_or_refused(string input, string expected) =>
        Runs.Parse(Encoding.Latin1.GetBytes(input), pieceBytes: 1).ShouldBe(expected);

    [Fact]
    public void A_line_without_an_end_is_refused() => Runs.Parse(new byte[1 << 20], 1 << 16).ShouldStartWith("CLIENT_ERROR a line may have");

    [Fact]
    public void Mutated_input_means_the_same_in_any_pieces() => Runs.Fuzz(Corpus, "\r\n-09 \0"u8);

    [Fact]
    public void Mutated_binary_input_means_the_same_in_any_pieces() => Runs.Fuzz(
        [Packet.Of(0x00, "a"), Packet.Of(0x01, "a", "\r\n", new byte[8]), Packet.Of(0x0A), Packet.Of(0x0E, "a", new string('x', 301))],
        [0, 1, 0x80, 0xFF]);

    [Fact]
    public void Any_arguments_get_a_reply_and_an_error_changes_nothing()
    {
        string[] names = "get gats set append cas delete incr touch mg ms md ma me".Split(' ');
        string[] arguments = """
            0 1 -1 YQ== ==== 18446744073709551615 2147483647 noreply b c k q t v I Ox MA MD M N0 N-1 R9 T T9 T-2147483648 T2147483647 C1 F1
            D18446744073709551615 J7
            """.Split(' ', '\n');
        var key = new KeyState(null, now: 1_800_000_000_000, valueBytesMax: 16) { Draw = new Random(1).Next };
        for (int seed = 0; seed < 50_000; seed++)
        {
            var random = new Random(seed);
            var request = Request.Of(random.GetItems(names, 1)[0], [.. random.GetItems(arguments, random.Next(2, 7)).Select(MemcachedText.BytesOf)]);
            StoredValue? before = key.Value;
            Exception? failure = Record.Exception(() => Run(request, key));
            if (failure is not null)
                (failure is RedisException && key.Value == before).ShouldBeTrue($"seed {seed}: {failure}");
        }
    }

    private static void Run(Request request, KeyState key)
    {
        if (ItemRequest.Of(request) is not { } item)
            return;
        StoredValue? before = key.Value;
        item.Show(item.Command.Run!(key, item.For(item.Keys[0])));
        (item.Command.Writes || key.Value == before).ShouldBeTrue("a read has changed the item");
    }
}
