using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Members;
using AkkaKv.Node.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Node.Tests.Members;

public sealed class DatacenterDowningTests
{
    /// <summary>A letter is a node of that datacenter. The two texts are the sides of a cut.</summary>
    [Theory]
    [InlineData("eee", "ww", true)]
    [InlineData("eeew", "ww", true)]
    [InlineData("eeww", "n", true)]
    [InlineData("eeeww", "w", false)]
    [InlineData("eeew", "w", false)]
    [InlineData("eeww", "ew", false)]
    [InlineData("eee", "ee", false)]
    public void Both_sides_agree_whether_a_cut_separates_datacenters(string one, string other, bool isCut)
    {
        IsCut(one, other).ShouldBe(isCut);
        IsCut(other, one).ShouldBe(isCut);

        static bool IsCut(string near, string far) => DatacenterDowning.IsCut(
            near.Select(site => ((string?)$"{site}", true)).Concat(far.Select(site => ((string?)$"{site}", false))));
    }

    [Theory]
    [InlineData(null, "", "SplitBrainResolverProvider")]
    [InlineData("east", "", nameof(DatacenterDowning))]
    [InlineData("east", "resolver", nameof(DatacenterDowning))]
    [InlineData("east", "Akka.Cluster.NoDowning, Akka.Cluster", "NoDowning")]
    public void Only_a_node_with_a_datacenter_replaces_the_resolver_and_no_other_provider(string? datacenter, string own, string expected)
    {
        var builder = new AkkaConfigurationBuilder(new ServiceCollection(), "program")
            .WithClustering(new ClusterOptions { SplitBrainResolver = own == "resolver" ? new KeepOldestOption() : null });
        if (own.Contains(',', StringComparison.Ordinal))
            builder.AddHocon($"akka.cluster.downing-provider-class = \"{own}\"", HoconAddMode.Prepend);

        var config = builder.WithAkkaKv(node => (node.NodeName, node.Datacenter) = ("a", datacenter)).Configuration.Value;

        config.GetString("akka.cluster.downing-provider-class", "SplitBrainResolverProvider").ShouldContain(expected);
        config.GetStringList("akka.cluster.roles").Contains("akkakv-dc.east").ShouldBe(datacenter is not null);
        (datacenter is not null && DatacenterDowning.EndangersStores(config, datacenter)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_member_without_a_node_can_use_the_provider()
    {
        await using var program = new ProgramNode(akka => akka.WithRemoting(ProgramNode.AnyPort).WithClustering().WithAkkaKvDowning());
        await program.StartAsync();
        var cluster = Akka.Cluster.Cluster.Get(program.System);

        await cluster.JoinAsync(cluster.SelfAddress);

        cluster.DowningProvider.ShouldBeOfType<DatacenterDowning>();
    }
}
