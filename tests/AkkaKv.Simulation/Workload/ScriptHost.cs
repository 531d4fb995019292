using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Runs bookings as the nodes' hosts run scripts: step by step, and for the clients of other nodes.</summary>
/// <remarks>A program is the number of its script. Its result has the reply of each step, which is empty for a deferred write.</remarks>
internal sealed class ScriptHost(SimWorld world)
{
    private const long PatienceTicks = 6 * TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("scripts");
    private readonly List<(BookingStep[] Steps, TransactionAttempt Attempt)> _scripts = [];
    private readonly HashSet<NodeLifecycle> _serving = [];
    private RequestOptions? _options;

    private delegate void Ending(OperationOutcome outcome, KvError? error, ReadOnlyMemory<byte> result);

    public void Run(SimNode node, BookingStep[] steps, TransactionAttempt attempt, bool mayForward, Action<OperationOutcome, KvError?> done)
    {
        foreach (NodeLifecycle life in world.Deployed.Select(static one => one.Life).OfType<NodeLifecycle>().Where(_serving.Add))
            Serve(life.Node, new Address(life.Node.Id, ActorRole.Groups, 0));

        // A script may also use keys that it has not declared.
        Account[] declared =
            [.. steps.Select(static step => step.Account).Distinct().OrderBy(static one => one.Index).Take(_random.Of(1, 2, 4))];
        attempt = attempt with
        {
            // Only attempts with equal options share a commit.
            Options = _options = _random.Chance(0.9) ? _options ?? attempt.Options : attempt.Options,
            Keys = Array.ConvertAll(declared, static one => one.Key),
            IsInteractive = _random.Chance(0.33),
            MayShare = true,
            CallsDrafts = _random.Chance(0.7),
        };
        byte[] program = mayForward ? BitConverter.GetBytes(_scripts.Count) : [];
        _scripts.Add((steps, attempt));
        Address coordinator = node.Origin(node.Life?.GatewayOf(declared[0].Stored).Number ?? 0);
        Attempt(node, coordinator, steps, attempt with { Program = program }, (outcome, error, result) =>
        {
            byte[][] replies = outcome == OperationOutcome.Ok ? JsonSerializer.Deserialize<byte[][]>(result.Span)! : [];
            foreach ((BookingStep step, byte[] reply) in steps.Zip(replies).Where(static pair => pair.Second.Length > 0))
                step.Take(reply);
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
        Address coordinator = node.Origin(executor.Number);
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
        List<ReadOnlyMemory<byte>> replies = [];

        // As an MSET, blind writes are one request.
        bool isWhole = !attempt.IsInteractive && Array.TrueForAll(steps, static step => step.Verb != StepVerb.Read) && _random.Chance(0.5);
        replies.AddRange(new ReadOnlyMemory<byte>[isWhole ? steps.Length : 0]);
        attempt = attempt with { Options = attempt.Options with { WithoutContext = isWhole && _random.Chance(0.7) } };
        if (isWhole)
            Send(TransactionAction.Commit, Array.ConvertAll(steps, static step => new TransactionStep(step.Account.Key, step.Command)));
        else
            Send(TransactionAction.Begin, []);

        void Send(TransactionAction action, TransactionStep[] some)
        {
            var request = new TransactionRequest(attempt, action, some, IsFirst: isWhole || action == TransactionAction.Begin, default)
            {
                Result = JsonSerializer.SerializeToUtf8Bytes(replies),
            };
            world.Calls.Ask(node, coordinator, to => request with { ReplyTo = to }, PatienceTicks, reply =>
            {
                var response = reply as TransactionResponse;
                replies.AddRange(response?.Replies ?? []);
                if (response is null)
                    node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
                if (action != TransactionAction.Commit && response is { Error: null, Result: null })
                    world.After(_random.Chance(0.01) ? _random.Micros(1, 700_000) : 0, () => Continue(response.Workspace));
                else
                    ended(Bank.OutcomeOf(response, response?.Error), response?.Error, response?.Result ?? request.Result);
            });
        }

        void Continue(Workspace? workspace)
        {
            foreach (BookingStep next in steps.Skip(replies.Count))
            {
                TransactionStep[] step = [new(next.Account.Key, next.Command)];
                if (_random.Chance(0.8) && workspace?.TryRun(step) is [var ofCopy])
                {
                    replies.Add(ofCopy);
                    continue;
                }

                if (next.Verb == StepVerb.Read || _random.Chance(0.5) || workspace?.TryDefer(step) is not true)
                {
                    Send(TransactionAction.Run, step);
                    return;
                }

                replies.Add(default);
            }

            Send(TransactionAction.Commit, []);
        }
    }
}
