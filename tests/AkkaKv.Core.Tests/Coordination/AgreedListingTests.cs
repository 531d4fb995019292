using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class AgreedListingTests
{
    [Fact]
    public void A_confirmed_answer_gives_the_listing_of_equal_answers_and_is_not_copied()
    {
        int shared = 0;
        for (int seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            IndexedKey[] keys = [.. Enumerable.Range(0, random.Next(5)).Select(at => new IndexedKey(
                StoreKey.Of(random.Next(10) == 0 ? "other" : seed % 2 == 0 ? "b" : "strong:b", [(byte)at]),
                random.Next(10) == 0 ? Presence.Hidden : Presence.Plain, 7, 10, Expires: false)).OrderBy(one => seed % 9 == 0 ? 0 : one.Key.Hash)];
            (int answering, int owners, ulong first) = (random.Next(1, 8), random.Next(4), seed % 5 == 0 ? ulong.MaxValue / 2 : 0);

            Listing confirmed = ListingOf(() => keys);

            confirmed.Keys.ShouldBe(ListingOf(() => [.. keys, new(StoreKey.Of("retired", [1]), Presence.Plain, 1, 1, false)]).Keys, $"seed {seed}");
            shared += keys.Length > 0 && ReferenceEquals(confirmed.Keys, keys) ? 1 : 0;

            Listing ListingOf(Func<IndexedKey[]> answer) => new ListingTally(
                [.. Enumerable.Range(0, 3).Select(rank => (answering >> rank) % 2 == 0 ? null : new IndexPart(answer(), HasMore: false))],
                bucket => bucket == "retired" ? 0 : owners).ByHash(first, ulong.MaxValue);
        }

        shared.ShouldBeGreaterThan(200);
    }
}
