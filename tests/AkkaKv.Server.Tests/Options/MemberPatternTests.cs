using System.Collections;
using AkkaKv.Node.Settings;
using AkkaKv.Server.Launch;

namespace AkkaKv.Server.Tests.Options;

public sealed class MemberPatternTests
{
    private static readonly string[] Shared =
    [
        "--Cluster:Founders=a, b,c", "--Cluster:EndpointPattern={name}.kv:7101", "--Cluster:HttpPattern=http://{name}.kv:7001",
        "--Node:HttpListen=0.0.0.0:7001", "--Node:PeerListen=0.0.0.0:7101",
    ];

    [Fact]
    public void A_founder_lists_all_founders()
    {
        NodeSettings settings = Read([.. Shared, "--node=b"]).Options.ShouldNotBeNull();

        settings.Cluster.Members.Select(member => member.Endpoint).ShouldBe(["a.kv:7101", "b.kv:7101", "c.kv:7101"]);
        settings.Node.Join.ShouldBeEmpty();
        settings.Node.PossibleMembers.Select(url => url.Host).ShouldBe(["a.kv", "c.kv"]);
    }

    [Fact]
    public void An_empty_founder_asks_the_next_pods_too()
    {
        NodeSettings settings = Read([.. Shared, "--Cluster:Founders=kv-0,kv-1,kv-2", "--node=kv-1"]).Options.ShouldNotBeNull();

        settings.Node.PossibleMembers.Select(url => url.Host[3]).ShouldBe("0234567");
    }

    [Fact]
    public void Any_other_node_joins_the_founders()
    {
        NodeSettings settings = Read([.. Shared, "--node=d"]).Options.ShouldNotBeNull();

        settings.Cluster.Members.ShouldBe([new Api.ClusterMember("d", "d.kv:7101", "http://d.kv:7001")]);
        settings.Node.Join.Select(url => url.Host).ShouldBe(["a.kv", "b.kv", "c.kv"]);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("d")]
    public void The_join_flag_overrides_the_founders(string name)
    {
        NodeSettings settings = Read([.. Shared, "--node", name, "--join=http://kv:7001"]).Options.ShouldNotBeNull();

        settings.Cluster.Members.ShouldHaveSingleItem().Name.ShouldBe(name);
        settings.Node.Join.ShouldHaveSingleItem().Host.ShouldBe("kv");
    }

    [Theory]
    [InlineData("--Cluster:Founders=a,b,a", "must be distinct names")]
    [InlineData("--Cluster:Founders=a,,b", "must be distinct names")]
    [InlineData("--Cluster:Founders=a,b", "Cluster:N must be at most")]
    [InlineData("--Cluster:Founders=a,b,c..d", "found c..d.kv:7101")]
    [InlineData("--Cluster:EndpointPattern=kv:7101", "must be an address with {name}")]
    [InlineData("--Cluster:EndpointPattern={name}", "must give host:port")]
    [InlineData("--Cluster:HttpPattern=http://kv/{name}", "must give a URL")]
    [InlineData("--member=name=a,endpoint=a:1", "replaces Cluster:Members")]
    [InlineData("--bootstrap", "replaces Node:Bootstrap")]
    public void A_setting_that_would_not_work_is_refused(string flag, string error) =>
        Read([.. Shared, "--node=a", flag]).Errors.ShouldHaveSingleItem().ShouldContain(error);

    [Fact]
    public void Patterns_need_founders_and_the_name_of_the_node()
    {
        Read([.. Shared[1..], "--node=a"]).Errors.ShouldHaveSingleItem().ShouldContain("Set Cluster:Founders.");
        Read(Shared).Errors.ShouldHaveSingleItem().ShouldContain("Add --node NAME");
    }

    private static OptionsResult Read(string[] flags) =>
        Configuration.Read(CommandLine.Parse(flags), new Hashtable(), AppContext.BaseDirectory);
}
