using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class TransactionLimitTests : StoreTest
{
    [Fact]
    public async Task A_transaction_with_too_large_replies_changes_nothing() =>
        (await AskAsync($"setrange k 1000000 x{string.Concat(Enumerable.Repeat(";get k", 200))}")).ShouldMatch(@"\+QUEUED -ERR [^$]* :0$");

    [Theory]
    [InlineData("srandmember k -2147483648", "-ERR the reply would exceed")]
    [InlineData("srandmember k -100000", "-ERR the reply would exceed")]
    [InlineData("sscan k 0 match *[CLASS]", "-ERR the pattern takes more than 4194304 steps")]
    public async Task A_command_that_uses_up_a_limit_of_work_ends_its_transaction(string command, string error)
    {
        string replies = await AskAsync($"sadd k x {new string('a', 4000)};{command.Replace("CLASS", new string('b', 2000), StringComparison.Ordinal)}");

        replies.ShouldStartWith($"+OK +QUEUED +QUEUED {error}");
        replies.ShouldEndWith(" :0");
    }

    [Theory]
    [InlineData("bitcount k", ":1")]
    [InlineData("setbit k 9 0", ":0")]
    public async Task A_transaction_takes_many_commands_on_a_large_value(string command, string reply)
    {
        (await OpenWithoutLogins().AskAsync("setbit k 8000000 1")).ShouldBe(":0");

        (await AskAsync(string.Join(';', Enumerable.Repeat(command, 300)))).ShouldEndWith($"*300 {string.Join(' ', Enumerable.Repeat(reply, 300))} :1");
    }

    [Fact]
    public async Task A_transaction_of_several_rounds_keeps_the_order_of_its_commands() =>
        (await AskAsync(string.Join(';', Enumerable.Repeat("incr k", 5000))))
            .ShouldEndWith($"*5000 {string.Join(' ', Enumerable.Range(1, 5000).Select(static count => $":{count}"))} :1");

    private Task<string> AskAsync(string commands) => OpenWithoutLogins().AskAsync($"multi;{commands};exec;exists k");
}
