using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <inheritdoc/>
/// <param name="quorums">They replace <see cref="AttemptOptions.Options"/>.</param>
/// <param name="ended">Gets the response to its commit, before the client does.</param>
internal sealed class NodeTransaction(
    INodeRuntime runtime, GatewayCalls gateways, AttemptOptions options, RequestOptions quorums, Action<TransactionResponse> ended)
    : ICommandTransaction
{
    private readonly TransactionAttempt _attempt = new((ulong)Random.Shared.NextInt64(), options.BeganAt.UtcTicks, quorums)
    {
        IsRepeated = options.IsRepeated,
        ReplyBytesMax = options.ReplyBytesMax,
        Keys = options.Keys,
        IsInteractive = options.IsInteractive,
        MayShare = options.MayShare,
        CallsDrafts = options.MayShare && !runtime.IsInProgram,
        Program = options.Program,
        Origin = (ProgramRequest?)options.Origin,
    };

    private RequestSpan? _span;
    private Address? _coordinator;
    private Workspace? _workspace;
    private KvResult<ReadOnlyMemory<byte>[]>? _ofDrafts;
    private Action<KvResult<ReadOnlyMemory<byte>[]>>? _takeOfDrafts;
    private List<EntryKey>? _used;
    private bool _isOver;

    public bool IsShared => _workspace is { IsShared: true };

    public bool IsAlone => options is { IsRepeated: true, MayShare: false };

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<(ReadOnlyMemory<byte>? Result, KvError? Error)> BeginAsync()
    {
        TransactionResponse response = await AskAsync(RequestOf(TransactionAction.Begin, []), CancellationToken.None);
        return (response.Result, response.Error);
    }

    public bool TryDefer(IReadOnlyList<CommandStep> steps)
    {
        TransactionStep[] all = StepsOf(steps);
        return (options.IsInteractive && CallDrafts(all, dropsReplies: true) is not null) || _workspace?.TryDefer(all) is true;
    }

    public bool TryBeginPart() => _workspace?.TryBeginPart() ?? true;

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> RunAsync(IReadOnlyList<CommandStep> steps)
    {
        TransactionStep[] all = StepsOf(steps);
        if (_workspace?.TryRun(all) is { } ofCopies)
            return ofCopies;
        return CallDrafts(all, dropsReplies: false)
            ?? RepliesOf(await AskAsync(RequestOf(TransactionAction.Run, all), CancellationToken.None));
    }

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> ExecuteAsync(IReadOnlyList<CommandStep> steps) =>
        RepliesOf(await AskAsync(RequestOf(TransactionAction.Execute, StepsOf(steps)), CancellationToken.None));

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<(ReadOnlyMemory<byte>? Result, KvError? Error)> CommitAsync(
        IReadOnlyList<CommandStep> last, ReadOnlyMemory<byte> result, bool hasEffects)
    {
        TransactionRequest commit = RequestOf(TransactionAction.Commit, StepsOf(last)) with { Result = result, HasEffects = hasEffects };
        TransactionResponse response = await AskAsync(commit, CancellationToken.None);
        return (response.Result, response.Error);
    }

    public async ValueTask<KvError?> BlockAsync(IReadOnlyList<CommandStep> steps, TimeSpan waited, CancellationToken cancellation) =>
        (await AskAsync(RequestOf(TransactionAction.Block, StepsOf(steps)) with { Waited = waited }, cancellation)).Error;

    public async ValueTask<int?> AwaitAsync(CancellationToken cancellation) =>
        await AskAsync(RequestOf(TransactionAction.Await, []), cancellation) is { Error: null } woken ? woken.Ready : null;

    public void Dispose()
    {
        // The coordinator renews its holds and its waits until it gets this.
        if (!_isOver && _coordinator is { } coordinator)
            _ = runtime.PostAtOnceAsync(coordinator, new TransactionAborted(_attempt.Number));
        _isOver = true;
        _span?.Dispose();
    }

    private static KvResult<ReadOnlyMemory<byte>[]> RepliesOf(TransactionResponse response) =>
        response.Error is { } error ? error : response.Replies as ReadOnlyMemory<byte>[] ?? [.. response.Replies];

    private TransactionStep[] StepsOf(IReadOnlyList<CommandStep> steps)
    {
        var all = new TransactionStep[steps.Count];
        for (int at = 0; at < all.Length; at++)
        {
            all[at] = new(steps[at].Key, steps[at] is { Parts: { } parts } one ? new(parts, one.IsResp3, one.Parsed) : null);
            if (all[at].Command is { } command && KeyUses.IsUse(command, _attempt.Options))
                (_used ??= new(all.Length)).Add(steps[at].Key);
        }

        return all;
    }

    private static EntryKey FirstKeyOf(TransactionRequest request) =>
        request.Attempt.Keys is [var first, ..] ? first : request.Steps[0].Key;

    private KvResult<ReadOnlyMemory<byte>[]>? CallDrafts(TransactionStep[] steps, bool dropsReplies)
    {
        bool hasTurn = _workspace is not null || (_coordinator is not null && !_isOver);
        if (!_attempt.CallsDrafts || !hasTurn)
            return null;
        _ofDrafts = null;
        var call = new DraftCall(_attempt.Number, steps, dropsReplies, _takeOfDrafts ??= ran => _ofDrafts = ran);
        return runtime.TryCall(_coordinator!.Value, call) ? _ofDrafts : null;
    }

    private TransactionRequest RequestOf(TransactionAction action, TransactionStep[] steps)
    {
        (List<EntryKey>? used, _used) = (_used, null);
        return new(_attempt, action, steps, IsFirst: _coordinator is null, ReplyTo: default) { Used = used };
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<TransactionResponse> AskAsync(TransactionRequest request, CancellationToken cancellation)
    {
        bool commits = request.Action is TransactionAction.Commit or TransactionAction.Execute;
        if (request is { IsFirst: true, Action: not TransactionAction.Block } && RequestSpan.IsWanted)
            _span = TransactionTraces.StartSpan(_attempt, FirstKeyOf(request));
        _span?.Resume();
        _coordinator ??= gateways.Origin;
        if (!runtime.TryAskAtOnce(_coordinator.Value, request, static (ask, to) => ask with { ReplyTo = to }, cancellation, out var reply))
            return new(gateways.Busy());
        try
        {
            var response = (TransactionResponse)await reply;
            _workspace = response.Workspace;
            _isOver = commits || response.Error is not null || response.Result is not null;
            if (_isOver)
                _span?.End(response.Error ?? (KvResult<OperationResult>)OperationResult.Nothing);
            if (commits)
                ended(response);
            return response;
        }
        catch (NodeStoppedException)
        {
            bool mayHaveCommitted = commits || (request.IsFirst && !_attempt.Program.IsEmpty);
            return new(gateways.Stopped(mayHaveCommitted ? KvOutcome.Indeterminate : KvOutcome.NotAttempted));
        }
    }
}
