using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <summary>Carries the messages between an <see cref="UnorderedWorkspace"/> and the coordinators of its keys.</summary>
/// <param name="written">Gets the outcome of each write, before the client does.</param>
internal sealed class UnorderedTransaction(
    INodeRuntime runtime, GatewayCalls gateways, AttemptOptions options, int valueBytesMax, Action<TransactionResponse> written)
    : ICommandTransaction
{
    private readonly UnorderedWorkspace _workspace = new(options.Path, options.Options, valueBytesMax, options.ReplyBytesMax)
    {
        IsRepeated = options.IsRepeated,
    };

    private readonly HashSet<Address> _ended = [];
    private IReadOnlyList<EntryKey> _declared = options.Keys;

    public bool IsShared => false;

    public bool HasPieces => false;

    public bool IsAlone => options.IsRepeated;

    public ValueTask<(ReadOnlyMemory<byte>? Result, KvError? Error)> BeginAsync() => default;

    public bool TryDefer(IReadOnlyList<CommandStep> steps) => false;

    public bool TryBeginPart() => false;

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> RunAsync(IReadOnlyList<CommandStep> steps) =>
        await HoldAsync([.. steps.Select(static step => step.Key)])
        ?? _workspace.Run(steps.Select(static step => (step.Key, new CommandOperation(step.Parts!, step.IsResp3, step.Parsed))));

    public async ValueTask<KvResult<ReadOnlyMemory<byte>[]>> ExecuteAsync(IReadOnlyList<CommandStep> steps)
    {
        KvResult<ReadOnlyMemory<byte>[]> replies = await RunAsync(steps);
        return replies.Error ?? await CommitAsync(result: default, hasEffects: false) ?? replies;
    }

    public async ValueTask<KvError?> CommitAsync(ReadOnlyMemory<byte> result, bool hasEffects)
    {
        if (!_workspace.Rounds().TryGetValue(out UnorderedWrite[][]? rounds, out KvError? error))
            return error;

        // A key that has lost its turn may have changed, also one that was only read. So far no write can be half done.
        UnorderedCheckResponse?[] checks = await Task.WhenAll(_workspace.Coordinators.Except(_ended).Select(async coordinator =>
            await gateways.AskAsync<UnorderedCheckResponse>(coordinator, static to => new UnorderedCheckRequest(to), default)));
        if (!Array.TrueForAll(checks, static check => check is { IsHeld: true }))
            return TransactionErrors.Conflict;
        List<KvError?> outcomes = [];
        for (int at = 0; at < rounds.Length && error is null; at++)
        {
            outcomes.AddRange(await Task.WhenAll(rounds[at].Select(WriteAsync)));
            error = UnorderedWorkspace.FailureOf(outcomes);
        }

        // The commands that follow a commit may need the keys that were only read.
        Dispose();
        return error;
    }

    public void Dispose()
    {
        foreach (Address coordinator in _workspace.Coordinators.Where(_ended.Add))
            _ = runtime.PostAsync(coordinator, new UnorderedHoldEnded());
    }

    private async ValueTask<KvError?> HoldAsync(EntryKey[] used)
    {
        if (!_workspace.MissingOf(_declared.Concat(used)).TryGetValue(out EntryKey[]? missing, out KvError? error))
            return error;
        _declared = [];
        foreach (EntryKey key in missing)
        {
            Address gateway = gateways.Of(GatewayCalls.HashOf(key));
            Message? reply = await gateways.AskAsync<Message>(gateway, to => _workspace.HoldOf(key, to), CancellationToken.None);
            if (reply is UnorderedHoldResponse hold)
            {
                _workspace.Add(key, hold);
                continue;
            }

            // A script may declare a key that it never uses.
            error = (reply as GatewayOperationResponse)?.Result.Error ?? gateways.Busy();
            if (error.Code is not (KvErrorCode.InvalidKey or KvErrorCode.CollectionTooLarge) || used.Contains(key))
                return error;
        }

        // The last read has ended on an event loop.
        if (missing.Length > 0)
            await Task.Yield();
        return null;
    }

    private async Task<KvError?> WriteAsync(UnorderedWrite write)
    {
        if (!runtime.TryAsk(write.Coordinator, write.Put, static (put, to) => new UnorderedWriteRequest(put, to), default, out var reply))
            return gateways.Busy();
        _ended.Add(write.Coordinator);
        try
        {
            var done = (GatewayOperationResponse)await reply;
            KeyEventKind kind = done.Result.ValueOrDefault?.Change ?? CommandRun.KindOf(write.Put is null, write.Put?.ContentType);
            written(new TransactionResponse(done.Result.Error) { Changes = [new KeyChange(write.Key, kind, done.Receipt, Version: 0)] });
            return done.Result.Error;
        }
        catch (NodeStoppedException)
        {
            return gateways.Stopped(KvOutcome.Indeterminate);
        }
    }
}
