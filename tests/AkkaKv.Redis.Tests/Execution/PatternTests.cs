using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class PatternTests : StoreTest
{
    [Fact]
    public void The_index_finds_every_pattern_that_matches()
    {
        for (int seed = 0; seed < 300; seed++)
        {
            var random = new Random(seed);
            var index = new PatternIndex();
            byte[][] patterns = [.. Enumerable.Range(0, 60).Select(_ => random.GetItems(@"aaabb*?[]\"u8, random.Next(6)))
                .Distinct(BytesComparer.Instance)];
            Array.ForEach(patterns, index.Add);
            Array.ForEach(patterns[..10], index.Remove);
            foreach (byte[] channel in Enumerable.Range(0, 30).Select(_ => random.GetItems(@"aaabb*]\"u8, random.Next(5))))
                Matching(index.CandidatesFor(channel), channel).ShouldBe(Matching(patterns[10..], channel), $"seed {seed}");
        }

        static string[] Matching(IEnumerable<byte[]> patterns, byte[] channel) =>
            [.. patterns.Where(one => Glob.Matches(one, channel)).Select(one => Encoding.ASCII.GetString(one)).Order(StringComparer.Ordinal)];
    }

    [Fact]
    public void A_channel_is_compared_only_with_the_patterns_that_share_its_start_or_its_end()
    {
        var index = new PatternIndex();
        for (int number = 0; number < 50_000; number++)
        {
            index.Add(Encoding.ASCII.GetBytes($"user:{number}:*"));
            index.Add(Encoding.ASCII.GetBytes($"*:room:{number}"));
        }

        index.CandidatesFor([.. "user:77:room:4711"u8]).Count().ShouldBeInRange(2, 3);
    }

    [Fact]
    public async Task A_subscriber_whose_pattern_takes_too_many_steps_does_not_fail_the_publisher()
    {
        TestNode node = new TestNode(Store).Open(access: null);
        await using TestConnection slow = node.Connect(), other = node.Connect();
        await slow.SendAsync($"psubscribe *[{new string('b', 30_000)}]*");
        await slow.ReadAsync(until: ":1");
        await other.SendAsync("psubscribe a*");
        await other.ReadAsync(until: ":1");

        (await node.AskAsync($"publish {new string('a', 2000)} m")).ShouldBe(":1");
    }
}
