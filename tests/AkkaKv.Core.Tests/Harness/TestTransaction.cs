using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Harness;

/// <summary>One attempt in a <see cref="TestWorld"/>. The second word of a command is its key; a later attempt is younger.</summary>
internal sealed class TestTransaction(TestWorld world, NodeId node, string bucket, ulong number, bool isRepeated = true)
{
    private ulong? _call;

    public RequestOptions Options { get; init; } = RequestOptions.Default;

    public KvError? Error => world.Wait<TransactionResponse>(_call!.Value).Error;

    public bool HasResponse => world.Reply<TransactionResponse>(_call!.Value) is not null;

    public int Ready => world.Wait<TransactionResponse>(_call!.Value).Ready;

    public TestTransaction Start(TransactionAction action, params string[] lines)
    {
        TransactionStep[] steps = [.. lines.Select(line => new TransactionStep(EntryKey.FromText(bucket, line.Split(' ')[1]), line[0] == '-' ? null : OrderWorld.CommandOf(line)))];
        return Send(action, steps);
    }

    public TestTransaction Send(TransactionAction action, TransactionStep[] steps)
    {
        bool isFirst = _call is null;
        var attempt = new TransactionAttempt(number, (long)number, Options) { IsRepeated = isRepeated };
        _call = world.Ask(new Address(node, ActorRole.Origin, 0), to => new TransactionRequest(attempt, action, steps, isFirst, to));
        return this;
    }

    /// <summary>The replies with commas between them, or the code of the failure.</summary>
    public string Finish() => world.Wait<TransactionResponse>(_call!.Value) switch
    {
        { Error: { } error } => $"{error.Code}",
        var done => string.Join(',', done.Replies.Select(reply => OrderWorld.TextOf(new OperationResult(reply)))),
    };

    public string Run(params string[] lines) => Start(TransactionAction.Run, lines).Finish();

    public string Execute(params string[] lines) => Start(TransactionAction.Execute, lines).Finish();

    /// <summary>Runs commands, and requires that they commit.</summary>
    public string Commit(params string[] lines)
    {
        string replies = Run(lines);
        Start(TransactionAction.Commit).Finish().ShouldBe("");
        return replies;
    }

    /// <param name="lines">"- KEY" names the target of a move.</param>
    public TestTransaction Block(params string[] lines)
    {
        Start(TransactionAction.Block, lines).Finish().ShouldBe("");
        return Start(TransactionAction.Await);
    }

    public void Abort() => world.Post(new Address(node, ActorRole.Origin, 0), new TransactionAborted(number));
}
