using System.Globalization;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>Ranks, ranges and cursors in tiny pages, against twins that keep or sort everything.</summary>
public sealed class OrderTwinTests
{
    [Fact]
    public void A_list_with_insertions_and_moves_has_the_order_of_its_twin()
    {
        for (int seed = 0; seed < 10; seed++)
        {
            var random = new Random(seed);
            PagedKey key = new PagedKey(CountedPages.Tiny, seed % 2 == 0 ? 1 : OrderBallot.Writer).Fill("rpush", "e#", 20);
            List<string> twin = [.. Enumerable.Range(0, 20).Select(number => $"e{number}")];
            for (int step = 0; step < 80; step++)
            {
                (int at, int to, string added) = (random.Next(twin.Count), random.Next(twin.Count), $"n{step}");
                string moved = twin[at];
                if (random.Next(2) == 0)
                {
                    key.Update($"{{'op':'move','from':'/{at}','path':'/{to}'}}").ShouldBeNull();
                    twin.RemoveAt(at);
                    twin.Insert(to, moved);
                }
                else
                {
                    key.Send($"linsert k before {twin[to]} {added}", $"lrem k -1 {moved}", $"lpush k l{added}", $"rpush k r{added}", "lpop k");
                    twin.Insert(to, added);
                    twin = [.. twin.Except([moved]), $"r{added}"];
                }

                key.Send($"lrange k {at} {at + 5}").ShouldBe(twin.Skip(at).Take(6), $"seed {seed}, step {step}");
            }

            ReadAll(key, new PartQuery { Reverse = true }).Select(item => Owner.Text(item.Value).Trim('\'')).Reverse().ShouldBe(twin, $"seed {seed}");
        }
    }

    [Fact]
    public void The_order_by_score_follows_commands_updates_expiries_and_merges()
    {
        for (int seed = 0; seed < 10; seed++)
        {
            var random = new Random(seed);
            PagedKey[] keys = [new PagedKey(CountedPages.Tiny, 1).Fill("zadd", "# m#", 30), new PagedKey(CountedPages.Tiny, 2).Fill("zadd", "1 m#", 30)];
            for (int step = 0; step < 80; step++)
            {
                (PagedKey key, string member, int score) = (keys[random.Next(2)], $"m{random.Next(25)}", random.Next(-5, 20));
                key.Now = Owner.Start + (100 * step);
                switch (random.Next(6))
                {
                    case 0: key.Set = keys[0].Set.Merge(keys[1].Set); break;
                    case 1: key.Update($"{{'op':'increment','path':'/$sorted/{member}','by':{score}}}"); break;
                    case 2: key.Update($"{{'op':'expire','path':'/$sorted/{member}','ttl':'1s'}}"); break;
                    default: break;
                }

                // The reads share a run with the changes, so they see them before they are stored.
                string[] found = key.Send($"zrem k m{random.Next(25)}", $"zadd k {score} m{random.Next(25)}", "zrank k m27", "zrevrangebyscore k (10 0");
                var twin = JsonNode.Parse(Owner.Bytes(key.Value!))!["$sorted"]!.AsObject().Select(one => (Score: ScoreOf(one.Value!), one.Key))
                    .OrderBy(one => one.Score).ThenBy(one => one.Key, StringComparer.Ordinal).ToList();
                string[] range = [.. twin.Where(one => one.Score is >= 0 and < 10).Select(one => one.Key)];
                found[2..].ShouldBe([$"{twin.FindIndex(one => one.Key == "m27")}", .. Enumerable.Reverse(range)], $"seed {seed}, step {step}");
                ReadAll(key, new PartQuery { MinScore = 0, MaxScore = 9 }).Select(item => item.Name).ShouldBe(range, $"seed {seed}, step {step}");
            }
        }

        static double ScoreOf(JsonNode value) => value is not JsonObject typed ? (double)value
            : typed["$conflict"] is JsonArray all ? all.Max(one => ScoreOf(one!))
            : ScoreOf(typed["$counter"] ?? typed["$value"]!);
    }

    [Fact]
    public void Names_of_any_length_are_read_in_their_order()
    {
        var random = new Random(1);
        string[] names = [.. Enumerable.Range(0, 200).Select(at => random.GetString("ab", 1 + random.Next(at % 9 == 0 ? 300 : 8))).Distinct().Order(StringComparer.Ordinal)];
        var key = new PagedKey(CountedPages.Tiny);
        key.Send([.. names.Select((name, at) => at % 3 == 0 ? $"hincrby k {name} 1" : $"hset k {name} v")]);

        ReadAll(key, new PartQuery { From = "ab", To = "b" }).Select(item => item.Name).ShouldBe(names.Where(name => name is ['a', 'b', ..]));
        foreach ((int rank, string name) in names.Index())
        {
            key.Read(new PartQuery { Start = rank - names.Length, Limit = 1 }).Items.Single().Name.ShouldBe(name);
            key.Read(new PartQuery { Member = name }).Items.Single().Rank.ShouldBe(rank);
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_scan_returns_each_member_once_while_others_come_and_go(bool removesFound, bool roundsCursor)
    {
        (PagedKey key, List<string> found, string cursor) = (new PagedKey(PageShape.Default).Fill("sadd", "user:#", 2000), [], "0");
        do
        {
            string[] reply = key.Send($"sscan k {cursor} count 50");
            cursor = roundsCursor ? $"{(ulong)double.Parse(reply[0], CultureInfo.InvariantCulture)}" : reply[0];
            reply.Length.ShouldBeLessThan(100);
            found.AddRange(reply[1..]);
            key.Send($"srem k none {string.Join(' ', removesFound ? reply[1..] : ["none"])}");
            key.Fill("sadd", $"{(char)('a' + (found.Count % 26))}#", 150);
        }
        while (cursor != "0" && found.Count < 4000);

        found.ShouldBe(Enumerable.Range(0, 2000).Select(number => $"user:{number}"));
    }

    [Theory]
    [InlineData("", "Map 4: a={'$conflict':[1,['x']]} big= n={'$counter':3} s={'$set':['m']}")]
    [InlineData("/a", "Conflict 2: =1 =['x']")]
    [InlineData("/a/$conflict/1", "List 1: ='x'")]
    [InlineData("/a/0", "Register 0: 'x'")]
    [InlineData("/n", "Counter 0: {'$counter':3}")]
    [InlineData("/s", "Set 1: m=")]
    [InlineData("/big/1", "Register 0: null")]
    [InlineData("/big/2", "Absent 0: ")]
    [InlineData("/n/x/y", "Absent 0: ")]
    public void A_part_is_the_value_at_its_path(string path, string expected)
    {
        var key = new PagedKey(CountedPages.Tiny);
        key.Update("{'op':'assign','path':'','value':{'a':{'$conflict':[1,['x']]},'n':{'$counter':3},'s':{'$set':['m']},"
            + $"'big':['{new string('v', PartQuery.PageBytes)}',null]}}}}").ShouldBeNull();

        ValuePart part = key.Read(new PartQuery(path));

        $"{part.Kind} {part.Count}: {Owner.Text(part.Value)}{string.Join(' ', part.Items.Select(item => $"{item.Name}={Owner.Text(item.Value)}"))}"
            .ShouldBe(expected);
    }

    private static IEnumerable<PartItem> ReadAll(PagedKey key, PartQuery query) => key.Read(query with { Limit = 11 }) is var page
        && page.NextCursor is { } next ? page.Items.Concat(ReadAll(key, query with { Cursor = next })) : page.Items;
}
