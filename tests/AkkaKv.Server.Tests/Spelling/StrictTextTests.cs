using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Server.Tests.Spelling;

public sealed class StrictTextTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData("")]
    [InlineData("plain")]
    [InlineData("größer 漢字 😀")]
    public void Text_comes_back(string text)
    {
        StrictText.TryDecode(StrictText.Encode(text), out string? decoded).ShouldBeTrue();
        decoded.ShouldBe(text);
        StrictText.IsIntact(text).ShouldBeTrue();
    }

    [Fact]
    public void Bytes_decode_only_to_a_text_that_has_the_same_bytes()
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        int refused = 0;
        for (int run = 0; run < 20_000; run++)
        {
            byte[] bytes = Encoding.UTF8.GetBytes("é漢😀x"[..random.Next(5)]);
            if (bytes.Length > 0 && random.Next(2) == 0)
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            if (StrictText.TryDecode(bytes, out string? text))
                StrictText.Encode(text).ShouldBe(bytes);
            else
                refused++;
        }

        refused.ShouldBeGreaterThan(100);
    }

    [Fact]
    public void Half_of_a_surrogate_pair_is_refused_and_never_replaced()
    {
        StrictText.IsIntact("a\ud83d").ShouldBeFalse();
        StrictText.IsIntact("\ude00a").ShouldBeFalse();
        StrictText.IsIntact("what the runtime makes of other bytes: \uFFFD").ShouldBeFalse();
        Should.Throw<ArgumentException>(() => StrictText.Encode("ab\ud83d")).Message.ShouldContain("at character 2");
        Should.Throw<ArgumentException>(() => EntryKey.FromText("b", "k\ud800"));
    }

    [Fact]
    public void A_file_may_begin_with_a_byte_order_mark_and_stays_strict()
    {
        StrictText.ReaderOf(new MemoryStream([.. Encoding.UTF8.Preamble, .. "{}"u8]), 16).ReadToEnd().ShouldBe("{}");
        Should.Throw<DecoderFallbackException>(StrictText.ReaderOf(new MemoryStream([.. Encoding.UTF8.Preamble, 0xFF]), 16).ReadToEnd);
    }

    [Theory]
    [InlineData("node-1", "node-1")]
    [InlineData("größer 漢字 😀 \u200d", "größer 漢字 😀 \u200d")]
    [InlineData("a\nb\r\tc", "a\\nb\\r\\tc")]
    [InlineData("\u001b[2J\u0000\u007f\u009b", "\\u001b[2J\\u0000\\u007f\\u009b")]
    [InlineData("\u2028\u202e\u2066\ufeff", "\\u2028\\u202e\\u2066\\ufeff")]
    public void Text_from_outside_stays_on_its_line(string text, string shown)
    {
        VisibleText.Of(text).ShouldBe(shown);
        VisibleText.Of(shown).ShouldBe(shown);
        StrictText.IsName(text).ShouldBe(text == shown);
    }

    [Fact]
    public void Bytes_that_are_no_text_are_shown_as_bytes()
    {
        new EntryKey("b", new byte[] { (byte)'a', 0xFF, 0xC3 }).ToString().ShouldBe("b/a\\xFF\\xC3");
        VisibleText.Of("größer"u8).ShouldBe("größer");
    }

    [Fact]
    public void Further_lines_are_indented() =>
        VisibleText.OfLines("It broke.\r\n  at A\n2026-11-30T22:59:50.007Z error 1 node-1 forged\n")
            .ShouldBe("It broke.\n      at A\n    2026-11-30T22:59:50.007Z error 1 node-1 forged");
}
