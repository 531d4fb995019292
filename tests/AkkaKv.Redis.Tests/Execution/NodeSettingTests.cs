using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

/// <summary>Commands whose replies depend on the settings of their node.</summary>
public sealed class NodeSettingTests
{
    [Theory]
    [InlineData("always", @"^\+OK \*2 :1 :0 \*2 :1 :0$")]
    [InlineData("interval", @"^\+OK \*2 :0 :0 -ERR WAITAOF cannot be used")]
    public async Task WAITAOF_counts_only_copies_that_are_synced(string durability, string expected)
    {
        await using ObservedStore store = await ObservedStore.StartAsync(("Store:Durability", durability));

        (await new TestNode(store).Open(access: null).AskAsync("set k 1 ifne 2;waitaof 0 0 0;waitaof 1 0 0")).ShouldMatch(expected);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    public async Task One_write_adds_twice_the_limit_of_a_value(int database)
    {
        await using ObservedStore store = await ObservedStore.StartAsync(("Limits:ValueBytesMax", $"{4 << 20}"));
        TestNode node = new TestNode(store).Open(access: null);

        (await node.AskAsync($"select {database};{PushOf(10)};llen k")).ShouldMatch($"^.OK -ERR .*more than {8 << 20} bytes.* :0$");
        (await node.AskAsync($"select {database};{PushOf(7)}")).ShouldBe("+OK :7");

        static string PushOf(int mebibytes) =>
            $"*{mebibytes + 2};$5;rpush;$1;k{string.Concat(Enumerable.Repeat($";${1 << 20};{new string('x', 1 << 20)}", mebibytes))}";
    }

    [Fact]
    public async Task LCS_is_limited_by_the_product_of_the_lengths()
    {
        await using ObservedStore store = await ObservedStore.StartAsync();

        (await new TestNode(store).Open(access: null).AskAsync("setrange a 2047 x;lcs a a len;setrange b 2048 x;lcs a b len;lcs b none len"))
            .ShouldMatch("^:2048 :2048 :2049 -ERR .* found 4196352 :0$");
    }
}
