using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Leaders;

/// <summary>A script on one key as an ordered operation. Here a script is a list of commands, and its reply is that of the first.</summary>
public sealed class KeyScriptTests
{
    private const string Limiter = "incr k;pexpire k 60000";
    private const string Declined = "declined";

    private readonly GatewayOptions _options = new() { ContextSecret = "test"u8.ToArray(), Places = [] };
    private readonly TestWorld _world;

    public KeyScriptTests()
    {
        _options.Scripts.Runner = Interpret;
        _world = new TestWorld(3, gateway: _options, votes: true);
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.RunAll(Other, "incr k");
        _world.RunAll(Other, "incr k").ShouldBe(["2"]);
        _world.Trace.Clear();
    }

    private NodeId Leader => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Other => _world.CandidatesOf(OrderWorld.Key)[2];

    private int Writes => _world.Trace.Count(sent => sent.Message is StoreWriteRequest { Space: StoreSpace.Objects });

    [Fact]
    public void A_limiter_takes_the_messages_and_writes_of_an_INCR()
    {
        _world.RunAll(Other, "incr k");
        string[] ofIncrement = [.. _world.Trace.Select(sent => sent.Message.GetType().Name)];
        _world.Trace.Clear();

        Run(Limiter).ShouldBe(["4"]);

        _world.Trace.Select(sent => sent.Message.GetType().Name).ShouldBe(ofIncrement);
        (_world.Trace.Count(sent => sent.From.Node != sent.To.Node), Writes).ShouldBe((8, 3));
        _world.RunAll(Other, "pttl k").ShouldBe(["60000"]);
    }

    [Theory]
    [InlineData("incr k;stop")]
    [InlineData("del k;kv.dump k 1000")]
    [InlineData("incr k;setrange k 99999999 x")]
    [InlineData("del k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k;get k")]
    public void A_declined_script_changes_nothing_and_its_neighbours_keep_their_effects(string script)
    {
        Run(Limiter, script, Limiter).ShouldBe(["3", Declined, "4"]);

        _world.RunAll(Other, "get k").ShouldBe(["4"]);
    }

    [Fact]
    public void A_script_with_a_large_reply_is_declined()
    {
        _world.RunAll(Other, $"set k {new string('v', 5000)}");

        Run("getdel k").ShouldBe([Declined]);

        _world.RunAll(Other, "strlen k").ShouldBe(["5000"]);
    }

    [Fact]
    public void A_leader_without_an_interpreter_declines()
    {
        _options.Scripts.Runner = null;

        Run(Limiter).ShouldBe([Declined]);

        Writes.ShouldBe(0);
    }

    [Fact]
    public void The_scripts_of_a_pipeline_share_a_write()
    {
        Run([.. Enumerable.Repeat(Limiter, 8)]).ShouldBe(Enumerable.Range(3, 8).Select(count => $"{count}"));

        Writes.ShouldBe(3);
    }

    [Fact]
    public void A_script_does_not_wait_for_a_transaction_that_holds_its_key()
    {
        var holder = new TestTransaction(_world, Leader, OrderWorld.Key.Bucket, number: 1);
        holder.Run("set k 10");

        Run(Limiter).ShouldBe([nameof(KvOutcome.NotAttempted)]);

        holder.Start(TransactionAction.Commit).Finish().ShouldBe("");
        Run(Limiter).ShouldBe(["11"]);
    }

    private KeyScriptResult Interpret(byte[] program, KeyScriptCall call)
    {
        try
        {
            ReadOnlyMemory<byte>[] replies = [.. Encoding.UTF8.GetString(program).Split(';')
                .Select(line => line == "stop" ? throw RedisException.NeedsTransaction : call(OrderWorld.CommandOf(line).Parts, isResp3: false))];
            return new(replies[0], 0);
        }
        catch (RedisException)
        {
            return new(Reply: default, 0);
        }
    }

    private string[] Run(params string[] scripts)
    {
        byte[] name = OrderWorld.Key.Name.ToArray();
        RunCommand[] steps = [.. scripts.Select(script => new RunCommand(
            StoreKey.Of(OrderWorld.Key.Bucket, name),
            new CommandOperation(ScriptStep.RequestOf(name, Encoding.UTF8.GetBytes(script)).Parts, IsResp3: false)))];
        ulong call = _world.Ask(Other, caller => new GatewayRunRequest(OrderWorld.Key.Bucket, steps, RequestOptions.Default, caller));
        return [.. _world.Wait<GatewayRunResponse>(call).Results.Select(TextOf)];

        static string TextOf(KvResult<OperationResult> result) => result.Error is not null ? OrderWorld.TextOf(result)
            : ScriptStep.Unpack(new Reply(result.Value.Reply)) is { Bytes.IsEmpty: false } reply ? OrderWorld.TextOf(new OperationResult(reply.Bytes))
            : Declined;
    }
}
