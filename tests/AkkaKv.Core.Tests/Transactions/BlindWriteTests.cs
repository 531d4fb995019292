using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class BlindWriteTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);

    [Fact]
    public void Blind_writes_commit_with_one_request()
    {
        ulong mset = Ask(AttemptOf(1, TransactionStyle.Blind, "a", "b"), TransactionAction.Commit, isFirst: true, "set a 1", "set b 2");

        _world.Wait<TransactionResponse>(mset).Error.ShouldBeNull();
        new TestTransaction(_world, _world.Nodes[1], "db0", 2).Commit("get a", "get b").ShouldBe("1,2");
    }

    [Fact]
    public void A_script_that_follows_blind_writes_in_their_group_begins_only_when_it_has_its_keys()
    {
        var holder = new TestTransaction(_world, _world.Nodes[0], "db0", 1);
        holder.Run("set k 1");
        TransactionAttempt first = AttemptOf(2, TransactionStyle.Interactive, "a"), script = AttemptOf(4, TransactionStyle.Interactive, "a", "k");
        _world.Wait<TransactionResponse>(Ask(first, TransactionAction.Begin, isFirst: true));
        ulong mset = Ask(AttemptOf(3, TransactionStyle.Blind, "a", "b"), TransactionAction.Commit, isFirst: true, "set a 1", "set b 2");
        ulong turn = Ask(script, TransactionAction.Begin, isFirst: true);

        _world.Wait<TransactionResponse>(Ask(first, TransactionAction.Commit, isFirst: false)).Error.ShouldBeNull();
        _world.Reply<TransactionResponse>(turn).ShouldBeNull();
        holder.Start(TransactionAction.Commit).Finish().ShouldBe("");

        _world.Wait<TransactionResponse>(turn).Workspace.ShouldNotBeNull().IsShared.ShouldBeTrue();
        _world.Wait<TransactionResponse>(Ask(script, TransactionAction.Commit, isFirst: false)).Error.ShouldBeNull();
        _world.Wait<TransactionResponse>(mset).Error.ShouldBeNull();
    }

    private static TransactionAttempt AttemptOf(ulong number, TransactionStyle style, params string[] keys) =>
        new(number, (long)number, RequestOptions.Default) { Keys = [.. keys.Select(KeyOf)], Style = style, MayShare = true };

    private static EntryKey KeyOf(string name) => EntryKey.FromText("db0", name);

    private ulong Ask(TransactionAttempt attempt, TransactionAction action, bool isFirst, params string[] lines)
    {
        TransactionStep[] steps = [.. lines.Select(line => new TransactionStep(KeyOf(line.Split(' ')[1]), OrderWorld.CommandOf(line)))];
        return _world.Ask(new Address(_world.Nodes[0], ActorRole.Transactions, 0), to => new TransactionRequest(attempt, action, steps, isFirst, to));
    }
}
