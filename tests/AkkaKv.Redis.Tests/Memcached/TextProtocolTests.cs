using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Memcached;

public sealed class TextProtocolTests : SecurityTest
{
    private const string Denied = "CLIENT_ERROR permission denied. It needs a grant such as read@memcached.";

    private TestNode Open => field ??= OpenWithoutLogins();

    [Theory]
    [InlineData("mg b v k q s;mg a v k q s;mg c v q;mn;mg a v", $"VA 1 ka s1 x {Denied} MN")]
    [InlineData("mg b v q;quit", Denied)]
    [InlineData("mg b v;mg a v q;mn;mg a v", $"{Denied} VA 1 x MN VA 1 x")]
    public async Task No_value_follows_the_error_of_a_quiet_get_and_the_connection_ends_with_its_batch(string lines, string expected)
    {
        await Open.AskAsync("set a 0 0 1;x", isMemcached: true);

        (await Node.AskAsync($"{LoginOf("shop", isMemcached: true)};{lines}", isMemcached: true)).ShouldBe($"STORED {expected}");
    }

    [Fact]
    public async Task A_long_batch_of_quiet_gets_keeps_its_error_for_the_end() =>
        (await Open.AskAsync($"set a 0 0 1;x;mg a h q;{string.Join(';', Enumerable.Repeat("mg a q", 300))};mn;mn", isMemcached: true))
            .ShouldMatch("^STORED (HD ){300}CLIENT_ERROR invalid flag[^;]* no l MN$");

    [Theory]
    [InlineData("ms k 1 E7;x;md k I E8;mg k v c;md k C8 E8 I;mg k c;mg k c", "HD HD VA 1 c8 X W x HD HD c8 X W HD c8 Z X")]
    [InlineData("mg k N9 E5 c;mg k E6 c;ma n N0 E3 c;ma n E4 c", "HD c5 W HD c5 Z HD c3 HD c4")]
    [InlineData("ms k 1 F3 T99 E7;x;md k x;mg k s f t c", "HD HD HD s0 f0 t-1 c7")]
    [InlineData("ms k 1;x;md k x I F2 E9;mg k s f c", "HD HD HD s0 f2 c9 X W")]
    public async Task A_client_chooses_versions_and_empties_items_as_in_memcached(string lines, string expected) =>
        (await Open.AskAsync(lines, isMemcached: true)).ShouldBe(expected);

    [Fact]
    public async Task The_stats_count_each_key_until_their_reset()
    {
        (await Open.AskAsync("set a 0 0 1;x;get a b c;mg a;touch b 0;delete a;stats", isMemcached: true))
            .ShouldContain("cmd_get 4 STAT cmd_set 1 STAT cmd_touch 1 STAT get_hits 2 STAT get_misses 2 STAT delete_hits 1 ");

        (await Open.AskAsync("stats reset;stats", isMemcached: true)).ShouldMatch("^RESET .* cmd_get 0 STAT cmd_set 0 ");
    }

    [Theory]
    [InlineData("stats items;stats slabs;stats sizes;stats other;mn", "^END END END ERROR MN$")]
    [InlineData("stats settings", "^STAT .* item_size_max 1048576 STAT evictions off .* END$")]
    [InlineData("ms YSBi 2 b E5;xy;lru_crawler metadump all;mn", "^HD key=a%20b exp=-1 cas=5 size=2\nEND MN$")]
    [InlineData("lru_crawler crawl 1;mn", @"^CLIENT_ERROR .* works\.$")]
    public async Task A_report_ends_with_its_list_or_with_the_connection(string lines, string expected) =>
        (await Open.AskAsync(lines, isMemcached: true)).ShouldMatch(expected);
}
