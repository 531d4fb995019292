using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Harness;

/// <summary>The host of scripts on all nodes of a <see cref="TestWorld"/>. It takes over the world's losses.</summary>
/// <remarks>A script is commands with semicolons between them. "!" drops a reply, "-" only declares a key, and a key that begins with "new" is not declared.</remarks>
internal sealed class TestPrograms
{
    private readonly TestWorld _world;
    private readonly Dictionary<ulong, Action<Message>> _calls = [];
    private readonly List<(Address From, Address To, Message Message)> _delayed = [];
    private readonly HashSet<Message> _released = new(ReferenceEqualityComparer.Instance);
    private ulong _lastNumber = 1000;

    public TestPrograms(TestWorld world)
    {
        (_world, world.Loses) = (world, Intercept);
        Array.ForEach(world.Nodes, Serve);
        world.Run();
    }

    /// <summary>Chooses the messages that wait for <see cref="Release"/>.</summary>
    public Func<Address, Address, Message, bool> Delays { get; set; } = (_, _, _) => false;

    public RequestOptions Options { get; set; } = RequestOptions.Default;

    public string Bucket { get; init; } = "db0";

    public List<KeyChange> Changes { get; } = [];

    /// <returns>Gets the replies with commas between them, or the code of the failure. After a conflict the script runs again.</returns>
    public List<string> Start(NodeId node, string script)
    {
        List<string> result = [];
        Attempt(node, script, isRepeated: false, OnEnded);
        _world.Run();
        return result;

        void OnEnded(string? text)
        {
            if (text is null)
                Attempt(node, script, isRepeated: true, OnEnded);
            else
                result.Add(text);
        }
    }

    /// <param name="ended">Gets null when the attempt has had no effect.</param>
    public void Attempt(NodeId node, string script, bool isRepeated, Action<string?> ended)
    {
        TransactionAttempt attempt = AttemptOf(script) with { IsRepeated = isRepeated };
        Run(node, attempt with { Program = Encoding.ASCII.GetBytes(script) }, script, (text, error) =>
            ended(error is { Outcome: KvOutcome.NotAttempted } ? null : error?.Outcome.ToString() ?? text));
    }

    public string Finish(List<string> result)
    {
        for (int millis = 0; millis < 20_000 && result.Count == 0; millis += 10)
            _world.Advance(TimeSpan.FromMilliseconds(10));
        return result.ShouldHaveSingleItem();
    }

    public string Run(NodeId node, string script) => Finish(Start(node, script));

    public void Release()
    {
        foreach ((Address from, Address to, Message message) in _delayed)
        {
            Message copy = message with { };
            _released.Add(copy);
            _world.Enqueue(from, to, copy);
        }

        _delayed.Clear();
        _world.Run();
    }

    private TransactionStep StepOf(string line) => new(EntryKey.FromText(Bucket, line.Split(' ')[1]), OrderWorld.CommandOf(line.TrimStart('!')));

    private TransactionAttempt AttemptOf(string script) => new(++_lastNumber, (long)_lastNumber, Options)
    {
        Keys = [.. script.Split(';').Select(line => StepOf(line).Key).Where(key => !key.Name.Span.StartsWith("new"u8)).Distinct()],
        IsInteractive = true,
        MayShare = true,
        CallsDrafts = true,
    };

    private bool Intercept(Address from, Address to, Message message)
    {
        if (!_released.Remove(message) && Delays(from, to, message))
        {
            _delayed.Add((from, to, message));
            return true;
        }

        if (to.Role == ActorRole.Caller && _calls.Remove(to.Number, out Action<Message>? call))
            call(message);
        return false;
    }

    private void Ask<T>(NodeId node, Func<Address, Message> request, Action<T> answered)
        where T : Message
    {
        var caller = new Address(node, ActorRole.Caller, ++_lastNumber);
        _calls.Add(caller.Number, reply => answered((T)reply));
        Message message = request(caller);
        _world.Enqueue(caller, new Address(node, message is NextProgramsRequest ? ActorRole.Groups : ActorRole.Origin, 0), message);
    }

    /// <summary>A node that has restarted needs this again.</summary>
    public void Serve(NodeId node) => Ask<NextProgramsResponse>(node, to => new NextProgramsRequest(to), next =>
    {
        Serve(node);
        foreach (ProgramRequest program in next.Programs)
        {
            string script = Encoding.ASCII.GetString(program.Body.Span);
            Run(node, AttemptOf(script) with { Origin = program, IsRepeated = program.IsRepeated }, script, (text, error) =>
            {
                ProgramState state = error is null ? ProgramState.Done : error.Outcome == KvOutcome.NotAttempted ? ProgramState.Conflict : ProgramState.Unknown;
                _world.Post(new Address(node, ActorRole.Groups, 0), new ProgramEnded(program.Ticket, state, Encoding.ASCII.GetBytes(text)));
            });
        }
    });

    private void Run(NodeId node, TransactionAttempt attempt, string script, Action<string, KvError?> ended)
    {
        (Queue<string> lines, List<ReadOnlyMemory<byte>> replies) = (new(script.Split(';').Where(line => line[0] != '-')), []);
        Send(TransactionAction.Begin, []);

        string Text() => string.Join(',', replies.Select(reply => OrderWorld.TextOf(new OperationResult(reply))));

        void Send(TransactionAction action, TransactionStep[] steps) => Ask<TransactionResponse>(
            node,
            to => new TransactionRequest(attempt, action, steps, action == TransactionAction.Begin, to) { Result = Encoding.ASCII.GetBytes(Text()) },
            response =>
            {
                replies.AddRange(response.Replies);
                Changes.AddRange(response.Changes);
                if (response.Workspace is { } workspace)
                    Continue(workspace);
                else
                    ended(response.Result is { } result ? Encoding.ASCII.GetString(result.Span) : Text(), response.Error);
            });

        void Continue(Workspace workspace)
        {
            while (lines.TryDequeue(out string? line))
            {
                TransactionStep[] step = [StepOf(line)];
                if (line[0] == '!' && workspace.TryDefer(step))
                    continue;
                if (workspace.TryRun(step) is { } ofCopy)
                {
                    replies.AddRange(line[0] == '!' ? [] : ofCopy);
                    continue;
                }

                Send(TransactionAction.Run, step);
                return;
            }

            Send(TransactionAction.Commit, []);
        }
    }
}
