using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Runs bookings as the nodes' hosts run scripts: in groups, on copies, and for the clients of other nodes.</summary>
/// <remarks>A program is the number of its script. Its result has the reply of each step, which is empty for a deferred write.</remarks>
internal sealed class ScriptHost(SimWorld world)
{
    private const long PatienceTicks = 6 * TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("scripts");
    private readonly List<(BookingStep[] Steps, TransactionAttempt Attempt)> _scripts = [];
    private readonly HashSet<NodeLifecycle> _serving = [];

    private delegate void Ending(OperationOutcome outcome, KvError? error, ReadOnlyMemory<byte> result);

    public void Run(SimNode node, BookingStep[] steps, TransactionAttempt attempt, bool mayForward, Action<OperationOutcome, KvError?> done)
    {
        foreach (NodeLifecycle life in world.Deployed.Select(static one => one.Life).OfType<NodeLifecycle>().Where(_serving.Add))
        {
            for (int loop = 0; !world.Shape.UsesLog && loop < life.Loops; loop++)
                Serve(life.Node, new Address(life.Node.Id, ActorRole.Transactions, (ulong)loop));
            if (world.Shape.UsesLog)
                Serve(life.Node, new Address(life.Node.Id, ActorRole.Groups, 0));
        }

        // Scripts that begin with the same key meet in a group. They may also use keys that they have not declared.
        Account[] declared =
            [.. steps.Select(static step => step.Account).Distinct().OrderBy(static one => one.Index).Take(_random.Of(1, 2, 4))];
        attempt = attempt with
        {
            Keys = Array.ConvertAll(declared, static one => one.Key),
            Style = _random.Of(TransactionStyle.Interactive, TransactionStyle.Listed, TransactionStyle.Blind),
            MayShare = true,
            ReportsVersions = !world.Shape.UsesLog && Array.TrueForAll(declared, static one => one.Stored.IsStrong),
            CallsDrafts = _random.Chance(0.7),
        };
        var program = new TransactionProgram(BitConverter.GetBytes(_scripts.Count), HasOneKey: declared.Length == 1);
        _scripts.Add((steps, attempt));
        Address coordinator = world.Shape.CoordinatorOf(node, node.Life?.GatewayOf(declared[0].Stored).Number ?? 0);
        Attempt(node, coordinator, steps, attempt with { Program = mayForward ? program : null }, (outcome, error, result) =>
        {
            int versionBytes = attempt.ReportsVersions ? sizeof(ulong) * declared.Length : 0;
            IEnumerable<CommandResult> replies =
                outcome == OperationOutcome.Ok ? TransactionCodec.DecodeReply(result[..^versionBytes])!.Results : [];
            foreach ((BookingStep step, CommandResult one) in steps.Zip(replies).Where(static pair => !pair.Second.Reply.IsEmpty))
                step.Take(one.Reply);
            done(outcome, error);
        });
    }

    private void Serve(SimNode node, Address executor) =>
        world.Calls.Ask(node, executor, static to => new NextProgramsRequest(to), TimeSpan.TicksPerDay, reply =>
        {
            if (reply is not NextProgramsResponse next)
                return;
            Serve(node, executor);
            foreach (ProgramRequest program in next.Programs)
                Execute(node, executor, program);
        });

    private void Execute(SimNode node, Address executor, ProgramRequest program)
    {
        (BookingStep[] steps, TransactionAttempt attempt) = _scripts[BitConverter.ToInt32(program.Body.Span)];
        Address coordinator = world.Shape.CoordinatorOf(node, executor.Number);
        Attempt(node, coordinator, steps, attempt with { Number = _random.NextUInt64(), Origin = program }, (outcome, error, result) =>
        {
            ProgramState state = outcome == OperationOutcome.Ok ? ProgramState.Done
                : outcome == OperationOutcome.Indeterminate ? ProgramState.Unknown
                : error?.Code == KvErrorCode.PreconditionFailed ? ProgramState.Conflict
                : ProgramState.Declined;
            node.Life?.Post(executor, new ProgramEnded(program.Ticket, state, result), 0);
        });
    }

    private void Attempt(SimNode node, Address coordinator, BookingStep[] steps, TransactionAttempt attempt, Ending ended)
    {
        List<CommandResult> replies = [];

        // As an MSET, blind writes are one request.
        bool isWhole = attempt is { Style: TransactionStyle.Blind, ReportsVersions: false }
            && Array.TrueForAll(steps, static step => step.Verb != StepVerb.Read);
        replies.AddRange(isWhole ? steps.Select(static _ => new CommandResult(default)) : []);
        if (isWhole)
            Send(TransactionAction.Commit, Array.ConvertAll(steps, static step => new TransactionStep(step.Account.Key, step.Command)));
        else
            Send(TransactionAction.Begin, []);

        void Send(TransactionAction action, TransactionStep[] some)
        {
            var request = new TransactionRequest(attempt, action, some, IsFirst: isWhole || action == TransactionAction.Begin, default)
            {
                Result = TransactionCodec.Encode(new TransactionReply(replies)),
            };
            world.Calls.Ask(node, coordinator, to => request with { ReplyTo = to }, PatienceTicks, reply =>
            {
                var response = reply as TransactionResponse;
                replies.AddRange((response?.Replies ?? []).Select(static one => new CommandResult(one)));
                if (response is null)
                    node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
                bool isOpen = coordinator.Role == ActorRole.Origin
                    ? action != TransactionAction.Commit && response is { Error: null, Result: null }
                    : response?.Workspace is not null;
                if (isOpen)
                    world.After(_random.Chance(0.01) ? _random.Micros(1, 700_000) : 0, () => Continue(response!.Workspace));
                else
                    ended(Bank.OutcomeOf(response, response?.Error), response?.Error, response?.Result ?? request.Result);
            });
        }

        void Continue(Workspace? workspace)
        {
            foreach (BookingStep next in steps.Skip(replies.Count))
            {
                TransactionStep[] step = [new(next.Account.Key, next.Command)];
                bool isDeferred = next.Verb != StepVerb.Read && _random.Chance(0.5) && workspace?.TryDefer(step) is true;
                if ((isDeferred ? [default] : workspace?.TryRun(step)) is not [var reply])
                {
                    Send(TransactionAction.Run, step);
                    return;
                }

                replies.Add(new CommandResult(reply));
            }

            Send(TransactionAction.Commit, []);
        }
    }
}
