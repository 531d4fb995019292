using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class RefusedHoldTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);

    [Theory]
    [InlineData(KvErrorCode.Busy)]
    [InlineData(KvErrorCode.NotReady)]
    public void A_strong_key_is_not_held_at_an_owner_that_its_release_would_miss(KvErrorCode code)
    {
        RefuseAtFirstOwner(code == KvErrorCode.Busy ? NodeErrors.Busy : StrongErrors.CannotVote, only: TransactionVerb.Hold);

        string reply = Begin(2).Run("incr k");

        _world.Trace.Count(sent => sent.Message is RegisterRequest { Operation: TransactionOperation { Verb: TransactionVerb.Hold } }).ShouldBe(0);
        reply.ShouldBe($"{code}");
    }

    [Fact]
    public void An_owner_that_recovers_passes_a_whole_transaction_on()
    {
        RefuseAtFirstOwner(StrongErrors.Recovering, only: null);

        Begin(2).Commit("incr k").ShouldBe("2");
    }

    private TestTransaction Begin(ulong number) => new(_world, _world.Nodes[0], "strong:db16", number);

    private void RefuseAtFirstOwner(Func<string, KvError> refusal, TransactionVerb? only)
    {
        Begin(1).Commit("incr k");
        _world.Trace.Clear();
        NodeId? first = null;
        _world.Loses = (_, to, message) =>
        {
            if (message is not RegisterRequest { Operation: TransactionOperation step } call || (first ??= to.Node) != to.Node || step.Verb != (only ?? step.Verb))
                return false;
            _world.Post(call.ReplyTo, new RegisterResponse(refusal(to.Node.Name), call.Ticket));
            return true;
        };
    }
}
