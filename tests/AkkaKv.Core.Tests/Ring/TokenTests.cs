using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Tests.Ring;

public partial class TokenTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(256)]
    [InlineData(65_536)]
    public void Partitions_cover_the_hash_space_without_gap_or_overlap(int partitions)
    {
        Token.FirstOf(0, partitions).Value.ShouldBe(0UL);
        Token.LastOf(partitions - 1, partitions).Value.ShouldBe(ulong.MaxValue);
        for (int partition = 0; partition < partitions; partition++)
        {
            Token.FirstOf(partition, partitions).PartitionIn(partitions).ShouldBe(partition);
            Token.LastOf(partition, partitions).PartitionIn(partitions).ShouldBe(partition);
            if (partition > 0)
                Token.FirstOf(partition, partitions).Value.ShouldBe(Token.LastOf(partition - 1, partitions).Value + 1);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(-1)]
    [InlineData(3)]
    [InlineData(131_072)]
    [InlineData(int.MinValue)]
    public void Other_numbers_of_partitions_are_refused(int partitions)
    {
        Token.IsPartitionCount(partitions).ShouldBeFalse();
        Should.Throw<InvariantException>(() => new Token(1).PartitionIn(partitions));
    }

    [Theory]
    [InlineData("concepts/replication.md")]
    [InlineData("reference/configuration.md")]
    public void The_documentation_names_the_largest_cluster_for_the_default_Q(string page)
    {
        int largest = Enumerable.Range(1, RingTopology.MembersMax).Last(members => Rings.PartitionsFor(members) == Token.PartitionsDefault);

        Match advice = Advice().Match(File.ReadAllText(Path.Combine(Documents(), page)));

        advice.Success.ShouldBeTrue();
        int.Parse(advice.Groups["partitions"].Value, CultureInfo.InvariantCulture).ShouldBe(Token.PartitionsDefault);
        int.Parse(advice.Groups["nodes"].Value, CultureInfo.InvariantCulture).ShouldBe(largest);
    }

    [Fact]
    public void A_partition_that_does_not_exist_has_no_tokens()
    {
        Should.Throw<InvariantException>(() => Token.FirstOf(256, 256));
        Should.Throw<InvariantException>(() => Token.FirstOf(-1, 256));
    }

    // The build may map source paths away; then the folder above the test binary is as good a start.
    private static string Documents([CallerFilePath] string here = "")
    {
        string? folder = File.Exists(here) ? Path.GetDirectoryName(here) : AppContext.BaseDirectory;
        while (!Directory.Exists(Path.Combine(folder!, "docs")))
            folder = Path.GetDirectoryName(folder);
        return Path.Combine(folder!, "docs");
    }

    [GeneratedRegex(@"(?<partitions>\d+) suits up to (?<nodes>\d+) nodes", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Advice();
}
