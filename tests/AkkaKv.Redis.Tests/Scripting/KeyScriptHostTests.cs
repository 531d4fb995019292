using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Scripting;
using AkkaKv.Redis.Tests.Security;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Tests.Scripting;

/// <summary>The scripts that a primary runs within one operation, and those that it leaves to a transaction.</summary>
public sealed class KeyScriptHostTests : SecurityTest
{
    private const string Declined = "";

    [Theory]
    [InlineData("local count = redis.call('incrby', KEYS[1], ARGV[1]) redis.call('pexpire', KEYS[1], 60000) return count", ":7")]
    [InlineData("redis.call('set', KEYS[1], redis.call('time')[1]) return redis.call('type', KEYS[1])", "+string")]
    [InlineData("redis.call('set', KEYS[1], 'x') return redis.pcall('incr', KEYS[1])", "-ERR value is not an integer or out of range")]
    [InlineData("return redis.acl_check_cmd('get', 'b') and 1 or 0", ":0")]
    [InlineData("return redis.call('incr', KEYS[1] .. ':other')", Declined)]
    [InlineData("pcall(redis.call, 'incr', 'another') return 1", Declined)]
    [InlineData("return redis.pcall('rename', KEYS[1], KEYS[1])", Declined)]
    [InlineData("return redis.pcall('publish', 'a', 'm')", Declined)]
    [InlineData("return redis.pcall('select', 1)", Declined)]
    [InlineData("return redis.pcall('kv.dump', KEYS[1], 1000)", Declined)]
    [InlineData("string.rep('x', 2^40)", Declined)]
    [InlineData("while true do end", Declined)]
    [InlineData("while true do pcall(string.find, ('a'):rep(99), ('a*'):rep(30) .. 'b') end", Declined)]
    public async Task Only_short_work_on_the_declared_key_runs_at_once(string source, string expected) =>
        (await RunAsync(source, Permissions.Read | Permissions.Write)).ShouldBe(expected);

    [Fact]
    public async Task A_command_without_a_permission_is_left_to_the_transaction_that_audits_it()
    {
        (await RunAsync("return redis.call('exists', KEYS[1])", Permissions.Read)).ShouldBe(":0");

        (await RunAsync("return redis.pcall('set', KEYS[1], 1)", Permissions.Read)).ShouldBe(Declined);
    }

    [Fact]
    public void A_script_that_is_always_declined_is_rarely_tried_until_it_succeeds()
    {
        (var backoff, int tries) = (new DeclineBackoff(), 0);
        for (int call = 0; call < 10_000; call++)
        {
            if (!backoff.MayTry())
                continue;
            tries++;
            backoff.Note(isDeclined: true);
        }

        tries.ShouldBe(19);
        backoff.Note(isDeclined: false);
        backoff.Note(isDeclined: true);
        backoff.MayTry().ShouldBeTrue();
    }

    // The clock advances only when it is read, so a pause of the machine declines nothing.
    private async Task<string> RunAsync(string source, Permissions granted)
    {
        var clock = new SteppingClock(TimeSpan.FromMicroseconds(20));
        var node = new RedisNode(Node.ApiWith(Users.Access), Store.Peers, Node.Gate, clock, null, new ScriptOptions());
        Script script = await node.Scripts.CompileAsync(Encoding.UTF8.GetBytes(source));
        using var client = new RedisClient(1, node, new DefaultConnectionContext());
        client.Login.ActFor(new Principal("shop", [new Grant(granted, "db0", "a")]), null);
        var call = new Request([.. $"evalsha {script.Sha} 1 a 7".Split(' ').Select(Encoding.UTF8.GetBytes)]);
        var key = new KeyState(read: null, now: 1000, valueBytesMax: 1 << 20) { Draw = _ => 0 };

        KeyScriptResult result = new KeyScriptHost(node).Run(
            ProgramCodec.Encode(client, ProgramKind.Command, [call]).ToArray(),
            (parts, _) => KeyCommand.Find(parts[0])!.ApplyOrRefuse(key, new Request(parts)).Bytes);

        result.TimeShare.ShouldBeInRange(0.01, 1.2);
        return Encoding.UTF8.GetString(result.Reply.Span).TrimEnd();
    }
}
