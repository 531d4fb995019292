using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Tests.Collections;

namespace AkkaKv.Redis.Tests.Values;

/// <summary>One step at a primary reads a bounded number of members, however long its collection is.</summary>
public sealed class WalkTests
{
    private const int Members = 3 * Walk.ShortMax;

    // A reversed walk reads ahead.
    private const int ReadMax = Walk.ShortMax + 256;

    [Theory]
    [InlineData("lpos k none;lpos k none rank -1;lrem k 0 none;linsert k after none x;lrange k 0 -1;lpop k 5000;rpop k 5000", "List")]
    [InlineData("dump k;lmpop 1 k left count 5000", "List")]
    [InlineData("dump k;zmpop 1 k max count 5000;zrandmember k 9000 withscores", "SortedSet")]
    [InlineData("hgetall k;hkeys k;hvals k;dump k;hrandfield k -9000", "Hash")]
    [InlineData("smembers k;sunion k;sintercard 1 k;spop k 5000;srandmember k 9000", "Set")]
    [InlineData("zrange k 0 -1;zrevrangebyscore k +inf 0;zdiff 1 k;zpopmin k 5000;georadius k -180 -85 100 km count 1", "SortedSet")]
    public void A_long_walk_asks_for_pieces_and_changes_nothing(string commands, string type)
    {
        foreach (string command in commands.Split(';'))
        {
            (KeyState key, CountingSource source) = KeyOf(Enum.Parse<CollectionType>(type));

            key.Send(command).ShouldBe($"-{RedisException.NeedsPieces.Message}", command);

            WalkSteps.MayBeLong(new Request(InlineRequest.Split(Encoding.ASCII.GetBytes(command)))).ShouldBeTrue(command);
            source.Read.ShouldBeLessThanOrEqualTo(ReadMax, command);
            key.IsChanged.ShouldBeFalse(command);
        }
    }

    [Theory]
    [InlineData("xautoclaim k g other 0 0 count 5000 justid")]
    [InlineData("xautoclaim k g other 1000 0 justid count 410")]
    [InlineData("xinfo stream k full count 0")]
    [InlineData("dump k")]
    public void A_long_walk_through_a_stream_asks_for_pieces_and_changes_nothing(string command)
    {
        var key = new KeyState(read: null, now: 0, valueBytesMax: 16 << 20) { Draw = _ => 0, Work = WorkLimits.OfPrimary(3 << 20) };
        for (int id = 1; id <= PieceSteps.ShortRangeMax + 1; id++)
            key.Send($"xadd k {id}-1 f v");
        key.Send($"xgroup create k g 0;xclaim k g c 0 {string.Join(' ', Enumerable.Range(1, 5000).Select(id => $"{id}-1"))} force justid");
        StoredValue? before = key.Value;

        key.Send(command).ShouldBe($"-{RedisException.NeedsPieces.Message}");

        WalkSteps.MayBeLong(new Request(InlineRequest.Split(Encoding.ASCII.GetBytes(command)))).ShouldBeTrue();
        key.Value.ShouldBeSameAs(before);
    }

    [Fact]
    public void A_search_that_ends_early_needs_no_pieces() =>
        KeyOf(CollectionType.List).Key.Send($"lpos k 7;lrem k -1 {Members - 7};linsert k before 8000 x;lpos k none maxlen 8000")
            .ShouldBe($":7 :1 :{Members} $-1");

    [Fact]
    public void A_window_reads_a_small_part_and_names_the_next_one()
    {
        (KeyState key, CountingSource source) = KeyOf(CollectionType.List);

        key.Send($"kv.window k 1000 lpos k 1200 count 0;kv.window k {Members - 9} lpos k 3 rank -1").ShouldBe("*2 :1512 *1 :1200 *2 :0 :3");

        source.Read.ShouldBeLessThan(600);
    }

    [Fact]
    public void Large_members_shorten_a_walk()
    {
        (KeyState key, CountingSource source) = KeyOf(CollectionType.List, members: 100, bytes: 100_000);

        key.Send("lpos k none").ShouldStartWith("-TRYAGAIN");

        source.Read.ShouldBeLessThan(50);
    }

    private static (KeyState Key, CountingSource Source) KeyOf(CollectionType type, int members = Members, int bytes = 0)
    {
        var source = new CountingSource(new ArraySource([.. Enumerable.Range(0, members).Select(at => new Member(
            type == CollectionType.List ? [] : Request.Digits(at), new Item([.. Request.Digits(at), .. new byte[bytes]]) { Score = at }))]));
        var key = new KeyState(StoredValue.Of(new Collection(type, source), expiresAt: null), now: 0, valueBytesMax: 16 << 20)
        {
            Draw = _ => 0,
            Work = WorkLimits.OfPrimary(3 << 20),
        };
        return (key, source);
    }

    private sealed class CountingSource(ArraySource all) : ICollectionSource
    {
        public int Read { get; private set; }

        public int Count => all.Count;

        public long Bytes => all.Bytes;

        public long ReadBytes => 0;

        public Item? Find(byte[] name) => all.Find(name);

        public int RankOf(MemberOrder order, byte[] key) => all.RankOf(order, key);

        public IEnumerable<Member> From(MemberOrder order, int rank)
        {
            foreach (Member member in all.From(order, rank))
            {
                Read++;
                yield return member;
            }
        }
    }
}
