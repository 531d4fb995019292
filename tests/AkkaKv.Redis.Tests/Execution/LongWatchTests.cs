using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class LongWatchTests : StoreTest
{
    [Theory]
    [InlineData("del a", 4, "*1")]
    [InlineData("del a", 6, "*-1")]
    [InlineData("set a 0", 6, "*1")]
    public async Task The_watch_of_an_absent_key_ends_before_a_tombstone_could_be_reaped(string before, int minutes, string reply)
    {
        TestNode node = OpenWithoutLogins();
        await using TestConnection connection = node.Connect();
        await Task.WhenAll(connection.SendAsync($"{before};watch a;multi;set a 1"), connection.ReadAsync(until: "QUEUED"));

        node.Skipped = TimeSpan.FromMinutes(minutes);

        (await connection.AskAsync("exec")).ShouldStartWith(reply);
    }
}
