using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Speaks the protocol of transactions. It draws one of the ways in which real clients use it.</summary>
internal sealed class TransactionClient(SimWorld world)
{
    private const long PatienceTicks = 4 * TimeSpan.TicksPerSecond;

    // It keeps the retries within half a second, so that a client whose node is cut off soon tries another.
    private static readonly TimeSpan RetryTimeout = TimeSpan.FromMilliseconds(50);

    private readonly RandomSource _random = world.Streams.Of("transaction-client");
    private readonly RandomSource _drafts = world.Streams.Of("large-drafts");
    private readonly ScriptHost _scripts = new(world);

    /// <summary>Draws the traits of a transaction.</summary>
    public AttemptLoop LoopOf((Account Account, StepVerb Verb)[] steps)
    {
        bool onlyReads = Array.TrueForAll(steps, static step => step.Verb == StepVerb.Read) && _random.Chance(0.5);
        var options = new AttemptOptions(RequestOptions.Default, BeganAt: default)
        {
            Keys = [.. steps.Select(static step => step.Account.Key).Distinct()],
            IsInteractive = true,
            UsesPieces = !onlyReads && world.Shape.HasTinyPages && _drafts.Chance(0.2),
        };
        return new(new() { OnlyReads = onlyReads, HasOwnOptions = _random.Chance(0.4) }, options, RetryTimeout);
    }

    /// <summary>Runs the steps as one attempt, and gives them the replies that it gets.</summary>
    public void Run(SimNode node, BookingStep[] steps, AttemptOptions planned, Action<OperationOutcome, KvError?> done)
    {
        // Drills make only first attempts, and must cover repeated ones too.
        TransactionAttempt attempt = AttemptOf(node, planned.Options) with { IsRepeated = planned.IsRepeated || _random.Chance(0.4) };
        Queue<(TransactionAction Action, BookingStep[] Steps)> plan = PlanOf(steps);
        if (planned.UsesPieces)
            RunOnLargeDrafts(node, attempt, steps, done);
        else if (planned.MayShare)
            _scripts.Run(node, steps, attempt, planned.MayForward, done);
        else if (!_random.Chance(0.1))
            Next(isFirst: true);
        else
            Block(node, attempt, new TransactionStep(steps[0].Account.Key, steps[0].Account.CommandOf("type")), Continue);

        void Next(bool isFirst)
        {
            (TransactionAction action, BookingStep[] some) = plan.Dequeue();
            TransactionStep[] sent = [.. some.Select(static one => new TransactionStep(one.Account.Key, one.Command))];
            Ask(node, attempt, action, sent, isFirst, reply =>
            {
                foreach ((BookingStep step, ReadOnlyMemory<byte> bytes) in some.Zip(reply?.Replies ?? []))
                    step.Take(bytes);
                Continue(reply);
            });
        }

        void Continue(TransactionResponse? reply)
        {
            if (plan.Count == 0)
                done(Bank.OutcomeOf(reply, reply?.Error), reply?.Error);
            else if (reply is { Error: null })
                Next(isFirst: false);
            else
                done(OperationOutcome.NotAttempted, reply?.Error);
        }
    }

    /// <summary>Waits until the command has a reply, as BLPOP does. After a failure the reply is empty.</summary>
    public void RunBlocking(SimNode node, EntryKey key, CommandOperation command, RequestOptions options, Action<ReadOnlyMemory<byte>> done)
    {
        (TransactionAttempt attempt, var step) = (AttemptOf(node, options), new TransactionStep(key, command));
        Block(node, attempt, step, _ => Ask(node, attempt, TransactionAction.Execute, [step], isFirst: false, reply =>
            done(reply is { Error: null, Replies: [var only] } ? only : default)));
    }

    // With tiny pages, the draft of a short statement is saved, copied and sealed like that of a large collection.
    private void RunOnLargeDrafts(SimNode node, TransactionAttempt attempt, BookingStep[] steps, Action<OperationOutcome, KvError?> done)
    {
        TransactionStep[] all =
            [.. steps.Select(static one => new TransactionStep(one.Account.Key, one.Command)), .. ForEachKey("kv.pace")];
        Ask(node, attempt, TransactionAction.Run, all, isFirst: true, reply =>
        {
            foreach ((BookingStep step, ReadOnlyMemory<byte> bytes) in steps.Zip(reply?.Replies ?? []))
                step.Take(bytes);
            Continue(reply, isSealed: false);
        });

        TransactionStep[] ForEachKey(string command) =>
            [.. steps.Select(static one => one.Account).Distinct().Select(one => new TransactionStep(one.Key, one.CommandOf(command)))];

        void Continue(TransactionResponse? reply, bool isSealed)
        {
            if (reply is not { Error: null })
                done(OperationOutcome.NotAttempted, reply?.Error);
            else if (isSealed)
                Ask(node, attempt, TransactionAction.Commit, [], isFirst: false, end =>
                    done(Bank.OutcomeOf(end, end?.Error), end?.Error));
            else
                world.After(_drafts.Micros(100, 20_000), Seal);
        }

        void Seal() => Ask(node, attempt, TransactionAction.Run, ForEachKey("kv.seal"), isFirst: false, reply =>
            Continue(reply, isSealed: reply?.Replies.All(static one => one.Span.StartsWith(":1"u8)) is true));
    }

    private TransactionAttempt AttemptOf(SimNode node, RequestOptions options) =>
        new(_random.NextUInt64(), node.ClusterNow.UtcTicks, options);

    // MULTI sends all steps at once, and a script one after the other. Writes of keys that were read may come with the commit.
    private Queue<(TransactionAction, BookingStep[])> PlanOf(BookingStep[] steps)
    {
        if (Array.TrueForAll(steps, step => step.Account == steps[0].Account))
            return new([(TransactionAction.Execute, steps)]);
        int early = steps.Length;
        for (bool defers = _random.Chance(0.5); defers && IsWriteOfHeldKey(early - 1);)
            early--;
        IEnumerable<BookingStep[]> requests = steps.Take(early).Chunk(_random.Of(1, early));
        return new([.. requests.Select(static some => (TransactionAction.Run, some)), (TransactionAction.Commit, steps[early..])]);

        bool IsWriteOfHeldKey(int at) => steps[at].Verb != StepVerb.Read && steps.Take(at).Any(step => step.Account == steps[at].Account);
    }

    private void Block(SimNode node, TransactionAttempt attempt, TransactionStep step, Action<TransactionResponse?> woken) =>
        Ask(node, attempt, TransactionAction.Block, [step], isFirst: true, reply =>
        {
            if (reply is { Error: null })
                Ask(node, attempt, TransactionAction.Await, [], isFirst: false, woken);
            else
                woken(reply);
        });

    private void Ask(
        SimNode node,
        TransactionAttempt attempt,
        TransactionAction action,
        TransactionStep[] steps,
        bool isFirst,
        Action<TransactionResponse?> answered)
    {
        Address coordinator = node.Origin();
        world.Calls.Ask(node, coordinator, to => new TransactionRequest(attempt, action, steps, isFirst, to), PatienceTicks, reply =>
        {
            if (reply is null)
                node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
            answered(reply as TransactionResponse);
        });
    }
}
