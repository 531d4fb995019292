using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Tests.Protocol;

public sealed class GlobTests
{
    private static readonly (string Glob, string Regex)[] Parts =
        [("a", "a"), ("b", "b"), ("*", ".*"), ("?", "."), ("[b-a]", "[ab]"), ("[^a]", "[^a]"), (@"\*", @"\*"), (@"[\]c]", @"[\]c]")];

    [Fact]
    public void A_pattern_matches_what_its_regular_expression_matches()
    {
        for (int seed = 0; seed < 10_000; seed++)
        {
            var random = new Random(seed);
            var parts = random.GetItems(Parts, random.Next(5));
            string text = random.GetString("aabc*]", random.Next(5));
            Glob.Matches(Encoding.ASCII.GetBytes(string.Concat(parts.Select(part => part.Glob))), Encoding.ASCII.GetBytes(text))
                .ShouldBe(Regex.IsMatch(text, $"^{string.Concat(parts.Select(part => part.Regex))}$"), $"seed {seed}");
            Should.NotThrow(() => Glob.Matches(random.GetItems(@"[]^-\*a"u8, 5), "a-a"u8), $"seed {seed}");
        }
    }
}
