using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class LoadingTests : StoreTest
{
    private const string Loading = "-LOADING Redis is loading the dataset in memory";

    private TestNode Node => field ??= new(Store);

    [Fact]
    public async Task Each_command_of_a_transaction_gets_LOADING_and_the_connection_works_once_the_node_has_started()
    {
        await using TestConnection client = Node.Connect();
        string three = $"{Loading} {Loading} {Loading}";

        await client.SendAsync("multi;set a 1;exec");
        (await client.ReadAsync(until: three)).ShouldBe(three);
        Node.Open(access: null);

        (await client.AskAsync("get a;multi;set a 2;exec")).ShouldBe("$-1 +OK +QUEUED *1 +OK");
    }

    [Theory]
    [InlineData("multi")]
    [InlineData("watch a")]
    [InlineData("select 1")]
    public async Task A_command_does_not_run_without_the_refused_one_on_which_it_builds(string first)
    {
        await using TestConnection client = Node.Connect();
        await client.SendAsync(first);
        await client.ReadAsync(until: Loading);
        Node.Open(access: null);

        await client.SendAsync("set a 1");

        (await client.ReadAsync()).ShouldBe(Loading);
        (await Node.AskAsync("get a")).ShouldBe("$-1");
    }
}
