using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Tests.Values;

/// <summary>What the comparison with a real Redis cannot cover: times, sizes and foreign members.</summary>
public sealed class StreamTests
{
    private StoredValue? _value;

    [Fact]
    public void Ids_grow_while_the_clock_goes_back() =>
        new[] { Run("xadd s * f v", now: 500), Run("xadd s * f v", now: 400), Run("xadd s * f v", now: 501) }
            .ShouldBe(["$5 500-0", "$5 500-1", "$5 501-0"]);

    [Fact]
    public void The_last_id_is_read_once_and_ends_the_stream()
    {
        const string Last = "18446744073709551615-18446744073709551615";
        Run($"xadd s {Last} f v;xgroup create s g 0;xreadgroup group g a streams s >").ShouldContain(Last);

        Run("xreadgroup group g a streams s >").ShouldBe("*-1");
        Run("xadd s * f v").ShouldStartWith("-ERR The stream has exhausted");
    }

    [Fact]
    public void Only_an_entry_that_has_been_idle_long_enough_is_claimed()
    {
        Run("xadd s 1 f v;xadd s 2 f v;xgroup create s g 0;xreadgroup group g a count 1 streams s >", now: 100);
        Run("xreadgroup group g a streams s >", now: 101);

        Run("xautoclaim s g b 50 -;xpending s g - + 9", now: 150).ShouldBe("*2 *4 $3 1-0 $1 b :0 :2 *4 $3 2-0 $1 a :49 :1");
    }

    [Fact]
    public void An_approximate_trim_keeps_at_least_its_length()
    {
        Run(string.Join(';', Enumerable.Repeat("xadd s * f v", 350)));

        new[] { Run("xtrim s maxlen ~ 10 limit 150"), Run("xtrim s maxlen ~ 10"), Run("xlen s") }.ShouldBe([":100", ":200", ":50"]);
    }

    [Fact]
    public void A_poll_without_new_entries_writes_nothing()
    {
        Run("xgroup create s g $ mkstream");
        StoredValue? before = _value;

        Run("xreadgroup group g a streams s >;xack s g 1;xautoclaim s g a 0 -;xtrim s maxlen 5", now: 99_000);

        _value.ShouldBeSameAs(before);
    }

    [Theory]
    [InlineData("""{"v2":""}""")]
    [InlineData("""{"v1":"1 x 1"}""")]
    public void A_document_without_the_head_of_a_stream_is_a_hash(string members)
    {
        Load(members);

        Run("hget s $stream").ShouldEndWith(members);
        Run("xinfo stream s full").ShouldStartWith("-WRONGTYPE");
    }

    [Theory]
    [InlineData("""{"v1":"1 0 1","e/1":"x"}""")]
    [InlineData("""{"v1":"1 0 1","e/00000000000000000000000000000001":"+forged"}""")]
    [InlineData("""{"v1":"1 0 1","g/x":"0 0"}""")]
    public void Foreign_members_give_an_error(string members)
    {
        Load(members);

        Run("xinfo stream s full").ShouldStartWith("-ERR");
    }

    [Fact]
    public void The_first_format_stays_readable()
    {
        Load("""
            {"v1":"7 0 1","e/00000000000000000000000000000007":"*2\r\n$1\r\nf\r\n$1\r\nv\r\n","g/67":"7 1","c/67/61":"90",
            "p/67/00000000000000000000000000000007":"61 90 3","o/67/61/00000000000000000000000000000007":""}
            """);

        Run("xpending s g - + 9 a", now: 100).ShouldBe("*1 *4 $3 0-7 $1 a :10 :3");
        Run("xrange s - +").ShouldBe("*1 *2 $3 0-7 *2 $1 f $1 v");
    }

    // Stored streams have these members. Another layout needs another head than "v1", and a format level.
    [Fact]
    public void The_first_format_is_written()
    {
        Run("xadd s 0-7 f v;xadd s 0-8 f v;xdel s 0-8;xgroup create s g 0 entriesread 0;xreadgroup group g a streams s >", now: 90);

        Encoding.ASCII.GetString(_value!.AsWhole().Bytes.Span).ShouldBe("""
            {"$stream":{"c/67/61":"90","e/00000000000000000000000000000007":"*2\r\n$1\r\nf\r\n$1\r\nv\r\n","g/67":"7 ",
            "o/67/61/00000000000000000000000000000007":"","p/67/00000000000000000000000000000007":"61 90 1","v1":"8 8 2"}}
            """.ReplaceLineEndings(""));
    }

    private void Load(string members) =>
        _value = StoredValue.Of(Encoding.ASCII.GetBytes($$"""{"$stream":{{members}}}"""), ContentTypes.Structured, expiresAt: null);

    /// <returns>The last reply.</returns>
    private string Run(string lines, long now = 1)
    {
        var key = new KeyState(_value, now, valueBytesMax: 1 << 20) { Draw = new Random(1).Next, HasLargeStructures = true };
        Reply[] replies = [.. lines.Split(';').Select(line => new Request(InlineRequest.Split(Encoding.ASCII.GetBytes(line))))
            .Select(request => request.Name == "xreadgroup" ? new StreamRead(request).Reads.Single() : request)
            .Select(request => KeyCommand.ByName[request.Name].Apply(key, request))];
        _value = key.Value;
        return Encoding.ASCII.GetString(replies[^1].Bytes.Span).Replace("\r\n", " ", StringComparison.Ordinal).TrimEnd();
    }
}
