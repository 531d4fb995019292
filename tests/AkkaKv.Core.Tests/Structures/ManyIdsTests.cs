using System.Text.Json.Nodes;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>A key remembers millions of ids, and a write reads few of them.</summary>
public sealed class ManyIdsTests(ITestOutputHelper output)
{
    [Fact]
    public void Counters_have_the_values_of_the_earlier_format_before_and_after_its_level_rises()
    {
        for (int seed = 0; seed < 150; seed++)
        {
            var random = new Random(seed);
            (int step, int risesAt) = (0, random.Next(40));
            Owner[] twins = OwnersOf(_ => false), owners = OwnersOf(writer => step >= risesAt + (int)writer);
            for (; step < 80; step++)
            {
                (int at, int other, int action) = (random.Next(3), random.Next(3), random.Next(10));
                (Update update, long millis) = (UpdateOf(random, id: (step / 4) + random.Next(2)), random.Next(2) * random.Next(120_000));
                foreach (Owner[] side in new[] { twins, owners })
                {
                    Array.ForEach(side, owner => owner.Now += millis);
                    if (action < 3)
                        side[at].Merge(side[other].Set);
                    else
                        side[at].Write(update.ToPut(), read: null);
                }

                owners[at].Value.ShouldBe(twins[at].Value, $"seed {seed}, step {step}");
            }

            Owner.Sync(owners).ShouldBe(Owner.Sync(twins), $"seed {seed}");
        }

        static Owner[] OwnersOf(Func<ulong, bool> isNew) => [.. new ulong[] { 1, 2, 3 }.Select(writer =>
            new Owner(writer) { BytesMax = 16 << 10, Adjust = write => write with { IndexesIncrements = isNew(writer), IdBytesMax = isNew(writer) ? write.IdBytesMax : 8 << 10 } })];

        static Update UpdateOf(Random random, int id) => random.Next(12) == 0 ? new Update().Reset("/n")
            : id % 5 == 0 ? new Update { Id = $"{id}" }.Push("/l", JsonNode.Parse("""{"$counter":5}"""))
            : new Update { Id = $"{id}" }.Increment("/n", id).Increment("/m");
    }

    [Fact]
    public void A_busy_counter_counts_each_id_once_and_stays_level() => Count(perSecond: 25, minutes: 12);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void So_it_does_with_1000_ids_a_second() => Count(perSecond: 1000, minutes: 11);

    [Fact]
    public void After_a_pause_the_old_ids_leave_in_steps_and_an_id_that_is_used_again_counts_as_its_reply_says()
    {
        var key = new PagedKey(PageShape.Default, writer: 1);
        for (int id = 0; id < 3000; id++)
            Increment(key, $"{id}");
        key.Now += 2 * (long)Update.IdLifetime.TotalMilliseconds;

        long count = 3000;
        for (int id = 0; id < 40; id++)
        {
            int before = key.Set.Entries.Count;
            Increment(key, $"new {id}").ShouldBe(++count);
            (before - key.Set.Entries.Count).ShouldBeLessThanOrEqualTo(512);
            count += Increment(key, $"{id}") == id + 1 ? 0 : 1;
            key.Value.ShouldBe($"{{'$counter':{count}}}");
        }

        key.Set.Entries.Summary.BookkeepingBytes.ShouldBeLessThan(20 << 10);
    }

    private static long Increment(PagedKey key, string id)
    {
        var effect = key.Write(new Update { Id = id }.Increment("").ToPut(), read: null);
        effect.Refusal.ShouldBeNull();
        return JsonNode.Parse(effect.Results.Span)![0]!.GetValue<long>();
    }

    private void Count(int perSecond, int minutes)
    {
        var key = new PagedKey(PageShape.Default, writer: 1);
        (int total, int remembered) = (perSecond * 60 * minutes, perSecond * (int)Update.IdLifetime.TotalSeconds);
        for (int number = 1; number <= total; number++, key.Now += 1000 / perSecond)
            Increment(key, IdOf(number)).ShouldBe(number);

        Increment(key, IdOf(total - remembered + 9)).ShouldBe(total - remembered + 9);
        key.Pages.Unload(key.Set.Entries);
        Increment(key, IdOf(0)).ShouldBe(total + 1);
        output.WriteLine($"{key.Set.Entries.Count} entries of {key.Set.Entries.Bytes} bytes; an update has read {key.Pages.Loads} leaves");
        key.Pages.Loads.ShouldBeLessThan(24);
        key.Set.Entries.Count.ShouldBeInRange(2 * remembered, (2 * remembered) + 10);

        // Ids without a time are scattered over the tree.
        static string IdOf(int number) => $"{(uint)number * 2654435761u:x8}-0000-0000-0000-000000000000";
    }
}
