using AkkaKv.Api;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Cli.Tests.Export;

public sealed class SiblingOrderTests
{
    [Theory]
    [InlineData("0b-10", 0, null, false)]
    [InlineData("0c-1", 0, null, false)]
    [InlineData("0a-10", 0, null, true)]
    [InlineData("0a-10", 1, null, false)]
    [InlineData("0a-10", 0, ContentTypes.Structured, false)]
    public void A_key_is_written_again_when_a_lower_writer_follows_in_one_millisecond(string tag, int millis, string? type, bool repeats)
    {
        var order = new SiblingOrder();
        var first = new PutRequest("1"u8.ToArray()) { WrittenAt = DateTimeOffset.UnixEpoch };
        order.Add(first, new WriteReceipt("0b-9", null, 1, null)).ShouldBeNull();

        PutRequest second = first with { WrittenAt = DateTimeOffset.FromUnixTimeMilliseconds(millis), ContentType = type };
        (order.Add(second, new WriteReceipt(tag, null, 2, null))?.Code).ShouldBe(repeats ? KvErrorCode.Busy : null);
    }
}
