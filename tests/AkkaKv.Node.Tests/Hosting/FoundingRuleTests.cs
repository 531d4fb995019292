using AkkaKv.Node.Hosting;

namespace AkkaKv.Node.Tests.Hosting;

public sealed class FoundingRuleTests
{
    [Theory]
    [InlineData("Candidate Candidate Candidate", "a")]
    [InlineData("Joins Candidate Candidate", "b")]
    [InlineData("Candidate Candidate Silent", "")]
    [InlineData("Candidate Candidate MayExist", "")]
    [InlineData("Candidate First First", "b")]
    [InlineData("First Silent Silent", "a")]
    [InlineData("First Joins MayExist", "")]
    [InlineData("Joins Joins Joins", "")]
    public void At_most_one_seed_founds_and_none_beside_a_store(string states, string founder)
    {
        StoreAnswer[] all =
        [
            new("0-is-no-seed", StoreState.Candidate),
            .. states.Split(' ').Select((state, at) => new StoreAnswer($"{(char)('a' + at)}", Enum.Parse<StoreState>(state), IsSeed: true)),
        ];

        string.Concat(all.Where(self => FoundingRules.ObstacleOf(self, [.. all.Except([self])]) is null).Select(self => self.Name)).ShouldBe(founder);
    }
}
