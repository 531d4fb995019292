using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Legacy;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class KeyWriterTests
{
    // The SET is written at 100 and expires at 200. Each sibling that the read finds is named by its time.
    [Theory]
    [InlineData(150, new[] { 100 }, true)]
    [InlineData(150, new[] { 50, 100 }, false)]
    [InlineData(150, new[] { 100, 900 }, false)]
    [InlineData(150, new[] { 120 }, true)]
    [InlineData(150, new[] { 50 }, false)]
    [InlineData(150, new int[0], true)]
    [InlineData(250, new[] { 120 }, false)]
    [InlineData(250, new[] { 220 }, true)]
    public void A_SET_writes_again_unless_its_value_is_alone_or_only_later_ones_remain(long now, int[] found, bool isSettled)
    {
        var written = new KeyState(new StoredValue(default, null, 200), 100, 1000) { Draw = _ => 0 };
        Sibling[] siblings = [.. found.Select(at => new Sibling($"{at}", default, null, DateTimeOffset.FromUnixTimeMilliseconds(at), null))];

        KeyWriter.IsSettledIn(written, siblings, tag: "100", now).ShouldBe(isSettled);
    }
}
