using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Collections;

public sealed class ListedSetTests : StoreTest
{
    [Fact]
    public void Searches_in_any_order_equal_those_of_a_decoded_set()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            byte[] letters = seed % 3 == 0 ? [.. "abc\r"u8] : seed % 3 == 1 ? [(byte)'a', (byte)'z', 0xC3, 0xA4] : [0, 255, .. "Abc\n"u8];
            byte[][] names = [.. Enumerable.Range(0, 80).Select(_ => random.GetItems(letters, random.Next(5))).Distinct(BytesComparer.Instance)];
            var twin = new ArraySource([.. names.Take(random.Next(names.Length)).Select(name => new Member(name, new Item([])))]);
            var listed = new ListedSet(Reply.Bulks(twin.From(MemberOrder.Name, 0).Select(one => one.Name)));

            foreach (byte[] name in names.Concat(names.OrderBy(BinaryText.EncodeToUtf8, BytesComparer.Instance)))
            {
                (listed.Find(name) is null).ShouldBe(twin.Find(name) is null, $"seed {seed}");
                foreach (MemberOrder order in (MemberOrder[])[MemberOrder.Name, MemberOrder.Stored])
                {
                    byte[] key = SortKey.Of(order, new Member(name, new Item([])));
                    listed.RankOf(order, key).ShouldBe(twin.RankOf(order, key), $"seed {seed}");
                }
            }

            (listed.Count, listed.Bytes).ShouldBe((twin.Count, twin.Bytes));
        }
    }

    [Fact]
    public void An_intersection_makes_no_objects_for_the_members_that_it_tests()
    {
        Reply few = ListingOf(4990, 4000), many = ListingOf(0, 5000);
        Request request = Request.Of("sintercard", "2"u8.ToArray(), [1], [2]);
        Intersect();
        long before = GC.GetAllocatedBytesForCurrentThread();

        Reply count = Intersect();

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(10 * (4000 + 5000));
        count.Number.ShouldBe(10);

        Reply Intersect() => KeyCommand.ByName[request.Name].Apply(name => StateOf(name is [1] ? few : many), request);

        static Reply ListingOf(int first, int count) => Reply.Bulks(Enumerable.Range(first, count).Select(at => Encoding.ASCII.GetBytes($"{at:D5}")));

        static KeyState StateOf(Reply listed) =>
            new(StoredValue.Of(new Collection(CollectionType.Set, new ListedSet(listed)), null), now: 0, valueBytesMax: 1 << 20) { Draw = _ => 0 };
    }

    [Fact]
    public async Task Sets_with_binary_members_are_combined()
    {
        TestNode node = OpenWithoutLogins();
        await node.AskAsync(@"sadd a ""\xff"" ""\x00"" A base64:AA== c z;sadd b ""\xff"" ""\x01"" A base64:AA== z y");

        (await node.AskAsync("sintercard 2 a b")).ShouldBe(":4");
        (await node.AskAsync("sintercard 2 a b limit 3")).ShouldBe(":3");
        (await node.AskAsync("sdiff b a")).ShouldBe("*2 $1 \u0001 $1 y");
    }
}
