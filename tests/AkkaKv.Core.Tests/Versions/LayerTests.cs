using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Versions;

public sealed class LayerTests
{
    // Writer 7 has set "old" without a majority, and ballot 1.1 has replaced it by "new" with a mask.
    private const string StoredInFormatThree = "03" + "02" + "0700000000000000" + "01" + "02FFFFFFFFFFFFFF" + "8180808010" + "03"
        + "00" + "01" + "20" + "0000000000000000" + "036F6C64"
        + "01" + "8180808010" + "00" + "0000000000000000" + "036E6577"
        + "01" + "8180808010" + "11" + "01FF" + "0000000000000000" + "0A" + "0700000000000000" + "01" + "00";

    [Fact]
    public void An_object_of_format_three_keeps_its_bytes_and_its_meaning()
    {
        SiblingSet old = Write(SiblingSet.Empty, new Dot(7, 1), Text("old") with { Yields = true }, VersionVector.Empty);
        SiblingSet written = Write(old, new Dot(OrderBallot.Writer, OrderBallot.StartOf(1) + 1), Text("new"), old.Seen);
        HexOf(written).ShouldBe(StoredInFormatThree);

        SiblingSetCodec.TryDecode(Convert.FromHexString(StoredInFormatThree), out SiblingSet read).ShouldBeTrue();
        read.Values.ToArray().Select(value => Encoding.UTF8.GetString(value.Content.Payload.Span)).ShouldBe(["new"]);
    }

    [Fact]
    public void Sets_with_ordered_and_unordered_writes_merge_in_any_order()
    {
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var random = new RandomSource(seed);
            SiblingSet[] sets = [SiblingSet.Empty, SiblingSet.Empty, SiblingSet.Empty];
            for (ulong step = 1; step <= 25; step++)
            {
                (int at, SiblingSet other) = (random.Next(3), sets[random.Next(3)]);
                sets[at] = random.Next(3) switch
                {
                    0 => sets[at].Merge(other),
                    1 => Write(sets[at], new Dot(OrderBallot.Writer, OrderBallot.StartOf(step) + 1), AnyWrite(random), sets[at].Seen),
                    _ => Write(sets[at], new Dot((ulong)at + 1, step), AnyWrite(random), other.Seen),
                };
                (SiblingSet a, SiblingSet b, SiblingSet c, string place) = (sets[0], sets[1], sets[2], $"seed {seed}, step {step}");
                HexOf(a.Merge(a)).ShouldBe(HexOf(a), place);
                HexOf(a.Merge(b)).ShouldBe(HexOf(b.Merge(a)), place);
                HexOf(a.Merge(b).Merge(c)).ShouldBe(HexOf(a.Merge(b.Merge(c))), place);
                a.Includes(b).ShouldBe(HexOf(a.Merge(b)) == HexOf(a), place);
            }
        }
    }

    private static ValueContent AnyWrite(RandomSource random) => random.Next(6) switch
    {
        0 => Text("plain"),
        1 => new ValueContent(default, null, 0, IsTombstone: true),
        2 => new ValueContent(new Update().Unset($"/{random.Next(3)}").ToPut().Value, ContentTypes.Update, 0),
        _ => new ValueContent(new Update().Set($"/{random.Next(3)}", "value").ToPut().Value, ContentTypes.Update, 0),
    };

    private static ValueContent Text(string value) => new(Encoding.UTF8.GetBytes(value), null, 0);

    private static string HexOf(SiblingSet set) => Convert.ToHexString(SiblingSetCodec.Encode(set).Span);

    private static SiblingSet Write(SiblingSet held, Dot dot, ValueContent content, VersionVector read)
    {
        var put = new ReplicaPutRequest(StoreKey.Of("b", "k"u8), read, content, LastWriteWins: false, 0, default);
        return PutRules.EffectOf(held, held.WithoutHidden(0), put, dot, 0, new ReplicaOptions()).Set;
    }
}
