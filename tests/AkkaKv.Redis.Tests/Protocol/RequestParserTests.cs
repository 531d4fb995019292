using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Tests.Protocol;

public sealed class RequestParserTests
{
    [Theory]
    [InlineData("*1\r\n$5\r\nmul", false)]
    [InlineData("*2\r\n$6\r\nSELECT\r\n$1\r\n", false)]
    [InlineData("*3\r\n$3\r\nset\r\n$1\r\nk\r\n$99999\r\n", true)]
    public void A_lack_of_memory_never_drops_a_command_on_which_the_later_ones_rely(string start, bool isDropped)
    {
        var parser = new RequestParser(1 << 20) { DiscardsLarge = true };
        var input = new System.Buffers.ReadOnlySequence<byte>(MemcachedText.BytesOf(start));

        parser.Next(ref input).ShouldBeNull();

        parser.TryShed().ShouldBe(isDropped);
    }

    private const int BytesMax = 256;

    private static readonly ParserRuns Runs = new(() => new RequestParser(BytesMax), BytesMax);

    private static readonly string[] Corpus =
    [
        "*2\r\n$3\r\nGET\r\n$1\r\na\r\n", "*1\r\n$0\r\n\r\n", "*0\r\n", "*-1\r\n", "PING\r\n", "\n", "set \"a\\x41\\n\" 'b\\'c'\r\n",
        "*3\r\n", "$2\r\n\r\n\r\n", "$-1\r\n", "$2147483648\r\n", "*99999999999999999999\r\n", $"$100\r\n{new string('x', 100)}\r\n",
    ];

    [Theory]
    [InlineData("*2\r\n$3\r\nGET\r\n$2\r\n\r\n\r\n*0\r\nPING\n", "GET|\r\n;PING;")]
    [InlineData("set \"a\\x41\\n\" 'b\\'c' ''\r\n", "set|aA\n|b'c|;")]
    [InlineData("get \"a\"b\r\n", "ERR Protocol error: unbalanced quotes in request")]
    [InlineData("*1\r\n:1\r\n", "ERR Protocol error: expected '$', got ':'")]
    [InlineData("*1\r\n$1\r\nab\r\n", "ERR Protocol error: a bulk string is longer than its length says")]
    [InlineData("*1\r\n$300\r\n", "ERR Protocol error: invalid bulk length: a command may have 256 bytes")]
    public void Input_is_understood_or_refused(string input, string expected) =>
        Runs.Parse(Encoding.Latin1.GetBytes(input), pieceBytes: 1).ShouldBe(expected);

    [Fact]
    public void Mutated_input_stays_within_the_limit_and_means_the_same_in_any_pieces() => Runs.Fuzz(Corpus, "*$\r\n-09\"'\\x \0"u8);
}
