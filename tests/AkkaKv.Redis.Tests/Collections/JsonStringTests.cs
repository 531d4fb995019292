using System.Text;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;

namespace AkkaKv.Redis.Tests.Collections;

public sealed class JsonStringTests
{
    [Fact]
    public void Every_short_text_is_quoted_as_by_the_JSON_writer_or_left_to_it()
    {
        const string Letters = "a\"\\\r\n\tn/<+\u007f\u0001é";
        IEnumerable<string> pairs = Enumerable.Range(0, 128).SelectMany(code => Letters.Select(next => $"{(char)code}{next}"));
        foreach (string text in pairs.SelectMany(pair => Letters.Select(last => pair + last)).Append(""))
        {
            (byte[] bytes, byte[] json) = (Encoding.UTF8.GetBytes(text), Notation.Write(writer => writer.WriteStringValue(text)).ToArray());
            bool isSimple = text.All(letter => letter is (>= ' ' and <= '~') or '\r' or '\n' or '\t');

            JsonString.TryQuote(bytes).ShouldBe(isSimple ? json : null, text);
            (JsonString.TryUnquote(json, out var read) ? read.ToArray() : isSimple ? null : bytes).ShouldBe(bytes, text);
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("\"")]
    [InlineData("12")]
    [InlineData("\"a\\\"")]
    [InlineData("\"\\u0041\"")]
    public void Other_JSON_is_left_to_the_reader(string json) => JsonString.TryUnquote(Encoding.UTF8.GetBytes(json), out _).ShouldBeFalse();
}
