using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <inheritdoc/>
/// <param name="ended">Gets the response to its commit, before the client does.</param>
internal sealed class NodeTransaction(
    INodeRuntime runtime, GatewayCalls gateways, AttemptOptions options, Action<TransactionResponse> ended)
    : ICommandTransaction
{
    private readonly TransactionAttempt _attempt = new((ulong)Random.Shared.NextInt64(), options.BeganAt.UtcTicks, options.Options)
    {
        IsOptimistic = options.IsOptimistic,
        IsRepeated = options.IsRepeated,
        ReplyBytesMax = options.ReplyBytesMax,
    };

    private RequestSpan? _span;
    private Address? _coordinator;
    private bool _isOver;

    // Only events need the contexts of its writes.
    public bool IsObserved { get; private set; } = !options.Options.WithoutContext;

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> RunAsync(IReadOnlyList<CommandStep> steps) =>
        RepliesOf(await AskAsync(RequestOf(TransactionAction.Run, steps), CancellationToken.None));

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> ExecuteAsync(IReadOnlyList<CommandStep> steps) =>
        RepliesOf(await AskAsync(RequestOf(TransactionAction.Execute, steps), CancellationToken.None));

    public async ValueTask<KvError?> CommitAsync(IReadOnlyList<CommandStep> last, IReadOnlyList<EntryKey> used) =>
        (await AskAsync(RequestOf(TransactionAction.Commit, last) with { Used = used }, CancellationToken.None)).Error;

    public async ValueTask<KvError?> BlockAsync(IReadOnlyList<CommandStep> steps, TimeSpan waited, CancellationToken cancellation) =>
        (await AskAsync(RequestOf(TransactionAction.Block, steps) with { Waited = waited }, cancellation)).Error;

    public async ValueTask<int?> AwaitAsync(CancellationToken cancellation) =>
        await AskAsync(RequestOf(TransactionAction.Await, []), cancellation) is { Error: null } woken ? woken.Ready : null;

    public void Dispose()
    {
        if (!_isOver && _coordinator is { } coordinator)
            _ = AbortAsync(coordinator);
        _isOver = true;
        _span?.Dispose();
    }

    private static KvResult<ReadOnlyMemory<byte>[]> RepliesOf(TransactionResponse response) =>
        response.Error is { } error ? error : response.Replies.ToArray();

    private TransactionRequest RequestOf(TransactionAction action, IReadOnlyList<CommandStep> steps) => new(
        _attempt,
        action,
        [.. steps.Select(static step => new TransactionStep(step.Key, step.Parts is { } parts ? new(parts, step.IsResp3) : null))],
        IsFirst: _coordinator is null,
        ReplyTo: default);

    private async ValueTask<TransactionResponse> AskAsync(TransactionRequest request, CancellationToken cancellation)
    {
        bool commits = request.Action is TransactionAction.Commit or TransactionAction.Execute;
        if (request is { IsFirst: true, Action: not TransactionAction.Block } && RequestSpan.IsWanted)
            _span = RequestSpan.Start("transaction", request.Steps[0].Key);
        _coordinator ??= gateways.Of(GatewayCalls.HashOf(request.Steps[0].Key)) with { Role = ActorRole.Transactions };
        if (!runtime.TryAsk(_coordinator.Value, request, static (ask, to) => ask with { ReplyTo = to }, cancellation, out var reply))
            return new(gateways.Busy());
        try
        {
            var response = (TransactionResponse)await reply;
            IsObserved |= response.HasBlockedClients;
            _isOver = commits || response.Error is not null;
            if (_isOver)
                _span?.End(response.Error ?? (KvResult<OperationResult>)OperationResult.Nothing);
            if (commits)
                ended(response);
            return response;
        }
        catch (NodeStoppedException)
        {
            return new(gateways.Stopped(commits ? KvOutcome.Indeterminate : KvOutcome.NotAttempted));
        }
    }

    // The coordinator renews its holds and waits until it gets this, so a full inbox must not drop it.
    private async Task AbortAsync(Address coordinator)
    {
        while (!runtime.TryPost(coordinator, new TransactionAborted(_attempt.Number)) && !runtime.Stopped.IsCompleted)
            await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
    }
}
