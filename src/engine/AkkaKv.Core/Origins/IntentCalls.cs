using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Upgrades;

namespace AkkaKv.Core.Origins;

/// <summary>Brings the steps of each <see cref="IntentSettlement"/> to the leaders.</summary>
/// <remarks>A settlement stops at a failure. The next request that meets the intent, or the next sweep, begins another.</remarks>
internal sealed class IntentCalls(LeaderCalls calls)
{
    // The sweep may find all keys of a large transaction at once, and must leave room for those that clients wait for.
    private const int SweptMax = 64;
    private const int AwaitedMax = 1024;

    // The running settlements, each with the reads that wait for it.
    private readonly Dictionary<StoreKey, List<Address>> _running = [];

    public void OnDue(IActorContext context, IntentDue due) => TryBegin(context, due.Key, due.IsAwaited ? AwaitedMax : SweptMax, null);

    public void OnRead(IActorContext context, SettleRequest read)
    {
        if (!TryBegin(context, read.Key, AwaitedMax, read.ReplyTo))
            context.Send(read.ReplyTo, new SettleResponse(TransactionErrors.Unsettled));
    }

    private bool TryBegin(IActorContext context, StoreKey key, int runningMax, Address? reader)
    {
        if (!_running.TryGetValue(key, out List<Address>? readers))
        {
            if (_running.Count >= runningMax || calls.View.NotServing() is not null)
                return false;
            _running.Add(key, readers = []);
            Continue(context, new IntentSettlement(key), reply: default);
        }

        if (reader is { } waiting)
            readers.Add(waiting);
        return true;
    }

    private void Continue(IActorContext context, IntentSettlement settlement, ReadOnlyMemory<byte> reply)
    {
        if (settlement.Next(reply) is not { } step)
        {
            End(context, settlement, error: null);
            return;
        }

        var task = new LeaderCall(new IntentTask(step), OnEnded) { BeginBy = context.Now + calls.View.Options.Timeout };
        calls.Begin(context, calls.View.Groups.Of(step.Key).Address, task);

        void OnEnded(IActorContext then, LeaderCall call)
        {
            if (call.Outcome == CallOutcome.Done)
                Continue(then, settlement, call.Reply.ToArray());
            else
                End(then, settlement, call.Error);
        }
    }

    private void End(IActorContext context, IntentSettlement settlement, KvError? error)
    {
        _running.Remove(settlement.Key, out List<Address>? readers);
        readers!.ForEach(reader => context.Send(reader, new SettleResponse(error)));
    }
}
