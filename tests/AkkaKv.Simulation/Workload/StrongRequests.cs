using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Sends a strong request as a node's host does: at the gateway for one register, else as a transaction.</summary>
/// <remarks>A result without a value or an error is a lost reply.</remarks>
internal sealed class StrongRequests(SimWorld world, RandomSource random)
{
    private const long PatienceTicks = 4 * TimeSpan.TicksPerSecond;

    private static readonly TimeSpan RequestTimeout = new KvLimits().RequestTimeout;

    public void Send(SimNode node, StrongRequest request, Action<KvResult<StrongResult>> done)
    {
        var first = StoreKey.Holding(request.Bucket, request.Steps[0].Key.Span);
        if (!RegisterParts.AreSeveral(request))
        {
            world.Calls.Ask(node, first, to => new GatewayStrongRequest(request, to), PatienceTicks, reply =>
                done((reply as RegisterResponse)?.Result ?? default));
        }
        else
            Transact(node, node.Origin(node.Life?.GatewayOf(first).Number ?? 0), new(request), done);
    }

    private void Transact(SimNode node, Address coordinator, RegisterParts parts, Action<KvResult<StrongResult>> done)
    {
        var options = new AttemptOptions(RequestOptions.Default, node.ClusterNow) { Keys = parts.Registers };
        var loop = new AttemptLoop(parts.Traits with { HasOwnOptions = random.Chance(0.4) }, options, RequestTimeout);
        KvResult<StrongResult> last = default;
        new SimAttempts(world, random).Run(
            loop,
            (planned, ended) => Attempt(node, coordinator, parts, planned, result => ended((last = result).Error)),
            () => done(loop.Error is { } error ? error : last));
    }

    private void Attempt(
        SimNode node, Address coordinator, RegisterParts parts, AttemptOptions planned, Action<KvResult<StrongResult>> done)
    {
        var attempt = new TransactionAttempt(random.NextUInt64(), planned.BeganAt.UtcTicks, planned.Options)
        {
            Keys = planned.Keys,
            MayShare = planned.MayShare,
            IsRepeated = planned.IsRepeated,
        };
        bool isFirst = true;
        if (planned.MayShare)
            Ask(TransactionAction.Begin, [], _ => Ask(TransactionAction.Run, parts.Tries, OnTried));
        else
            Ask(TransactionAction.Run, parts.Tries, OnTried);

        void OnTried(TransactionResponse tried)
        {
            if (!parts.Decide(tried.Replies).TryGetValue(out StepsDecision? decision, out KvError? error))
                Abort(error);
            else if (decision.Next.Length == 0 || (decision.Succeeds && tried.Workspace?.TryDefer(StepsOf(decision.Next)) is true))
                Commit(parts.Join(decision, replies: []));
            else
                Ask(TransactionAction.Run, decision.Next, ran => Commit(parts.Join(decision, ran.Replies)));
        }

        void Commit(KvResult<StrongResult> result) => Ask(TransactionAction.Commit, [], _ => done(result));

        void Abort(KvResult<StrongResult> result)
        {
            node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
            done(result);
        }

        TransactionStep[] StepsOf(IEnumerable<PartStep> steps) =>
            [.. steps.Select(step => new TransactionStep(parts.Registers[step.Part], new CommandOperation(parts.CommandOf(step), false)))];

        void Ask(TransactionAction action, IEnumerable<PartStep> steps, Action<TransactionResponse> next)
        {
            var request = new TransactionRequest(attempt, action, StepsOf(steps), isFirst, ReplyTo: default);
            isFirst = false;
            world.Calls.Ask(node, coordinator, to => request with { ReplyTo = to }, PatienceTicks, reply =>
            {
                if (reply is not TransactionResponse response)
                    Abort(default);
                else if (response.Error is { } error)
                    done(error);
                else
                    next(response);
            });
        }
    }
}
