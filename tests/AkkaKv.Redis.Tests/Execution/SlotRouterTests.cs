using System.Reflection;
using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Tests.Security;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Tests.Execution;

/// <summary>The core orders a command, and refuses it. At format level 2 the command may then go to the node of its slot.</summary>
public sealed class SlotRouterTests
{
    private static readonly byte[] Key = "visits"u8.ToArray();

    private readonly RedisNode _slotNode;
    private int _refusals;

    public SlotRouterTests() => _slotNode = NodeOf(new Relay("primary", () => _slotNode!));

    [Fact]
    public async Task Without_a_majority_a_command_runs_once_at_the_node_of_its_slot()
    {
        RedisNode entry = EntryThatRefuses(OrderErrors.NoMajority(), relays: true);

        (await IncrementAsync(entry)).ShouldBe(":1\r\n"u8.ToArray());

        _refusals.ShouldBe(1);
        (await IncrementAsync(_slotNode)).ShouldBe(":2\r\n"u8.ToArray());
    }

    [Fact]
    public Task A_command_that_needs_a_majority_is_not_relayed() => ShouldStayRefusedAsync(OrderErrors.NoMajority(), relays: false);

    [Fact]
    public Task A_command_that_may_have_run_is_not_relayed() =>
        ShouldStayRefusedAsync(NodeErrors.Stopped("entry", KvOutcome.Indeterminate), relays: true);

    private static RedisNode NodeOf(Relay relay)
    {
        var store = new FakeAkkaKv();
        return new RedisNode(store, relay, new RequestGate(store), TimeProvider.System, clusterEndpoint: null);
    }

    private static async Task<byte[]> IncrementAsync(RedisNode node)
    {
        UsedKey[] keys = [new(new EntryKey("db0", Key))];
        var increment = new KeyOperation(keys, RequestOptions.Default, default, [Request.Of("incr", Key)]);
        return (await node.Router.RunAsync(increment)).Bytes.ToArray();
    }

    private async Task ShouldStayRefusedAsync(KvError error, bool relays)
    {
        var refusal = await Should.ThrowAsync<RedisException>(() => IncrementAsync(EntryThatRefuses(error, relays)));

        refusal.Reply.Bytes.ToArray().ShouldBe(RedisException.Of(error).Reply.Bytes.ToArray());
        (await IncrementAsync(_slotNode)).ShouldBe(":1\r\n"u8.ToArray());
    }

    private RedisNode EntryThatRefuses(KvError error, bool relays)
    {
        ICommandStore core = DispatchProxy.Create<ICommandStore, TestNode.Spy>();
        ((TestNode.Spy)core).Call = (method, _) => method.Name switch
        {
            nameof(ICommandStore.Orders) => true,
            nameof(ICommandStore.Relays) => relays,
            nameof(ICommandStore.Repeats) => false,
            nameof(ICommandStore.RunAsync) => new ValueTask<KvResult<CommandReply>>(Refuse(error)),
            _ => throw new NotSupportedException(method.Name),
        };
        return NodeOf(new Relay("entry", () => _slotNode) { Commands = core });
    }

    private KvResult<CommandReply> Refuse(KvError error)
    {
        _refusals++;
        return error;
    }
}
