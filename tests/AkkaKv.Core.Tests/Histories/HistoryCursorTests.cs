using System.Text;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Histories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Tests.Histories;

public sealed class HistoryCursorTests
{
    private const long Now = 1_800_000_000_000;
    private const long Hour = 3_600_000;

    private static readonly BucketEntry Bucket = new("b", Settings: new() { History = TimeSpan.FromHours(1) }) { HistorySince = 5 };

    private static readonly WatchedKeys All = new("b", Prefix: default, IsExact: false);

    private readonly HistoryView _view = ViewOf(members: 5);

    private HistoryCursor Cursor => HistoryCursor.Begin(_view, Bucket, All, Now);

    [Theory]
    [InlineData("strong:b", "ann/", false, "{t}", true)]
    [InlineData("strong:b", "{t}ann/", false, "{t}", true)]
    [InlineData("strong:b", "{t}ann/", false, "{u}", false)]
    [InlineData("strong:b", "ann/", false, "bob/secret", false)]
    [InlineData("strong:b", "ann/", false, "bob/{t}", false)]
    [InlineData("strong:b", "ann/{t}", true, "{t}", false)]
    [InlineData("b", "ann/", false, "{t}", false)]
    public void A_forged_cursor_continues_only_a_watched_tag(string bucket, string prefix, bool isExact, string tag, bool isValid)
    {
        var keys = new WatchedKeys(bucket, Encoding.UTF8.GetBytes(prefix), isExact);
        HistoryCursor forged = HistoryCursor.Begin(_view, Bucket, keys, Now) with { Unfinished = new(Encoding.UTF8.GetBytes(tag), default) };

        forged.IsFor(keys).ShouldBe(isValid);
    }

    [Theory]
    [InlineData(Hour, "Continues")]
    [InlineData(Hour + 1, "IsLost")]
    [InlineData(-10_000, "Continues")]
    [InlineData(-10_001, "IsLost")]
    public void A_cursor_continues_for_the_time_of_the_history(long age, string verdict) =>
        $"{Cursor.Judge(_view, Bucket, Now + age)}".ShouldBe(verdict);

    [Theory]
    [InlineData(1, "Continues")]
    [InlineData(2, "IsLost")]
    public void A_minority_of_the_owners_may_stay_unread_for_any_time(int unread, string verdict)
    {
        MemberMark[] members = [.. Cursor.Members.Select((one, at) => at < unread ? one with { ReadUntil = Now - (2 * Hour) - 1 } : one)];

        $"{(Cursor with { Members = members }).Judge(_view, Bucket, Now)}".ShouldBe(verdict);
    }

    [Fact]
    public void A_cursor_is_lost_when_changes_may_be_gone_without_a_record()
    {
        HistoryCursor cursor = Cursor;
        HistoryCursor[] lost = [cursor with { Cluster = 8 }, cursor with { Catalog = 4 }, cursor with { Rewinds = 2 }];

        lost.ShouldAllBe(one => one.Judge(_view, Bucket, Now) == CursorVerdict.IsLost);
        (cursor with { Rewinds = 1 }).Judge(_view, Bucket, Now).ShouldBe(CursorVerdict.Continues);
        (cursor with { Catalog = 7 }).Judge(_view, bucket: null, Now).ShouldBe(CursorVerdict.IsAhead);
        (cursor with { HistoryMillis = 1000 }).Judge(_view, Bucket, Now + 1001).ShouldBe(CursorVerdict.IsLost);
        cursor.Judge(_view, bucket: null, Now).ShouldBe(CursorVerdict.IsLost);
        _view.LossRound = 1;
        cursor.Judge(_view, Bucket, Now).ShouldBe(CursorVerdict.IsLost);
    }

    [Fact]
    public void A_cursor_of_100_lagging_members_fits_into_a_request_line_and_no_damaged_one_is_taken()
    {
        var head = new LogHead(new(13_000, 64 << 20), uint.MaxValue, uint.MaxValue);
        var mark = new LogMark(uint.MaxValue, new(10_000, 5000, 64 << 20), new(12_000, 64 << 20), IsAtEnd: false, head);
        HistoryCursor begun = HistoryCursor.Begin(ViewOf(members: 100), Bucket, All, Now);
        HistoryCursor cursor = begun with
        {
            Members = [.. begun.Members.Select(one => new MemberMark(one.Node, mark, Now - (24 * Hour), Now - Hour))],
            ListFrom = ulong.MaxValue,
            Rewinds = 1,
        };

        string text = CursorCodec.Encode(cursor);

        text.Length.ShouldBeLessThan(6200);
        HistoryCursor read = CursorCodec.Decode(text).ShouldNotBeNull();
        read.Members.ShouldBe(cursor.Members);
        (read with { Members = cursor.Members }).ShouldBe(cursor);
        Enumerable.Range(0, text.Length - 1).Select(at => $"{text[..at]}{(text[at] == 'A' ? 'B' : 'A')}{text[(at + 1)..]}")
            .Concat(Enumerable.Range(0, text.Length).Select(length => text[..length]))
            .Count(static damaged => CursorCodec.Decode(damaged) is not null).ShouldBe(0);
    }

    [Fact]
    public void A_cursor_keeps_the_versions_of_its_largest_tags()
    {
        TagMark[] read = [.. Enumerable.Range(0, 100).Select(static number => new TagMark((ulong)number, 1L << 52, (byte)number))];
        HistoryCursor cursor = (Cursor with { HasRemovedNames = true, Unfinished = new("{t}"u8.ToArray(), default, Version: 7) })
            .With(read).With([read[99] with { Version = 8 }, read[0]]);

        HistoryCursor decoded = CursorCodec.Decode(CursorCodec.Encode(cursor)).ShouldNotBeNull();

        decoded.Tags.ShouldBe([read[99] with { Version = 8 }, .. read[68..99].Reverse()]);
        (decoded.HasRemovedNames, decoded.Unfinished!.Version).ShouldBe((true, 7L));
        (CursorCodec.Encode(cursor).Length - CursorCodec.Encode(Cursor).Length).ShouldBeLessThan(800);
    }

    private static HistoryView ViewOf(int members)
    {
        RingMember[] all = [.. Enumerable.Range(0, members).Select(static number => new RingMember(new NodeId($"node-{number}")))];
        return new(new WatchOptions(1 << 20, TimeSpan.FromSeconds(1)), new GatewayOptions { ContextSecret = new byte[32], Places = [] })
        {
            ClusterId = 7,
            Ring = RingSnapshot.Of(new RingTopology(1, 16, 3, all) { Buckets = new BucketCatalog(6, 1, [Bucket]) }),
        };
    }
}
