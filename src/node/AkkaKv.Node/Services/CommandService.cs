using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;
using AkkaKv.Node.Traffic;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;

namespace AkkaKv.Node.Services;

/// <inheritdoc/>
/// <param name="ring">The newest ring; null before the first.</param>
internal sealed class CommandService(
    INodeRuntime runtime, GatewayCalls gateways, GatewayOptions settings, Func<RingSnapshot?> ring, EventLog events, TrafficMeter traffic)
    : ICommandStore
{
    private const int SinglesMax = 256;

    private static readonly RequestOptions WithoutContext = RequestOptions.Default with { WithoutContext = true };

    // Most runs have one command. Its array is free again with the response.
    [ThreadStatic]
    private static Stack<RunCommand[]>? s_singles;

    private GatewayOptions _settings = settings;
    private Action<TransactionResponse>? _observe;

    public required ProgramService Programs { get; init; }

    public bool IsWatched => events.IsActive;

    public TransactionLimits TransactionLimits => _settings.Transactions;

    public bool OrdersReads(string bucket, RequestOptions options) =>
        ring() is { } known && OrderPolicy.Of(SettingsOf(known), known, bucket, options).Reads != OrderNeed.None;

    public ValueTask<(KvError? Error, bool IsOutage)> TransactAsync(
        ITransactionBody body, TransactionTraits traits, AttemptOptions options, TimeProvider clock) =>
        AttemptDriver.RunAsync(body, new AttemptLoop(traits, options, _settings.Limits.RequestTimeout), clock);

    public bool Repeats(KvError error, int tries, string bucket, RequestOptions options) =>
        RetryPolicy.RepeatsCommand(error, tries, bucket, options);

    public int CopiesOf(string bucket, RequestOptions options) => ring() is not { } known ? 1
        : StrongNames.IsStrong(bucket) ? (known.ReplicaCount / 2) + 1
        : CommandQuorums.OfCommand(SettingsOf(known), known, bucket, options).CopiesIn(known);

    // An event has the context of its write.
    private RequestOptions ForEvents(RequestOptions options) => options.WithoutContext != events.IsActive ? options
        : options == RequestOptions.Default ? WithoutContext
        : options with { WithoutContext = !events.IsActive };

    // Kept, so that the options are copied only after a change of buckets.
    private GatewayOptions SettingsOf(RingSnapshot known) => _settings = _settings.With(known.Buckets);

    public async ValueTask<KvResult<CommandReply>> RunAsync(EntryKey key, byte[][] command, bool isResp3, RequestOptions options)
    {
        var operation = new CommandOperation(command, isResp3);
        using RequestSpan? span = RequestSpan.IsWanted ? RequestSpan.Start("command", key) : null;
        GatewayOperationResponse done = await SendAsync(key, operation, ForEvents(options));
        span?.End(done.Result);
        Observe(key, operation, done.Result, done.Receipt, options.Connection);
        return done.Result.ValueOrDefault is { } result ? new CommandReply(result.Reply, result.SiblingsReplaced) : done.Result.Error!;
    }

    public ValueTask<int> RunAllAsync(string bucket, ArraySegment<PipelinedCommand> commands, bool isResp3, RequestOptions options) =>
        RunAllAsync(bucket, commands, isResp3, options, isAtomic: false);

    public async ValueTask<bool> TryReadAllAsync(string bucket, PipelinedCommand[] reads, bool isResp3, RequestOptions options) =>
        reads.Length <= GatewayRunRequest.AtomicCommandsMax
        && await RunAllAsync(bucket, reads, isResp3, options, isAtomic: true) == reads.Length && reads[^1].Reply is not null;

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<int> RunAllAsync(
        string bucket, ArraySegment<PipelinedCommand> commands, bool isResp3, RequestOptions options, bool isAtomic)
    {
        RunCommand[] run = RunOf(bucket, commands, isResp3);
        string name = run.Length > 1 ? "pipeline" : run[0].Operation.IsRead ? "get" : "command";
        using RequestSpan? span = RequestSpan.IsWanted ? RequestSpan.Start(name, new EntryKey(bucket, commands[0].Key)) : null;
        options = ForEvents(options);
        GatewayRunResponse done;
        try
        {
            bool isAsked = runtime.TryAsk(
                gateways.ForCommands,
                (bucket, run, options, isAtomic),
                static (ask, replyTo) => new GatewayRunRequest(ask.bucket, ask.run, ask.options, replyTo) { IsAtomic = ask.isAtomic },
                CancellationToken.None,
                out ValueTask<Message> reply);
            done = isAsked ? (GatewayRunResponse)await reply : new([gateways.Busy()]);
        }
        catch (NodeStoppedException)
        {
            done = Stopped(run);
        }

        for (int at = 0; at < done.Results.Length; at++)
        {
            (OperationResult? result, KvError? error) = (done.Results[at].ValueOrDefault, done.Results[at].Error);
            ref PipelinedCommand command = ref commands.AsSpan()[at];
            (command.Reply, command.SiblingsReplaced, command.Error) = (result?.Reply, result?.SiblingsReplaced ?? 0, error);
            if (events.IsActive || traffic.Keys is not null)
                Observe(new EntryKey(bucket, command.Key), run[at].Operation, done.Results[at], done.Receipts?[at], options.Connection);
        }

        commands.AsSpan()[done.Results.Length - 1].ObjectBytes = done.LastObjectBytes;
        span?.End(done.Results[0] == default ? OperationResult.Nothing : done.Results[0]);
        if (run.Length == 1 && done.Results[0].ValueOrDefault is not null && (s_singles ??= new()).Count < SinglesMax)
        {
            run[0] = default;
            s_singles.Push(run);
        }

        return done.Results.Length;
    }

    public ICommandTransaction Begin(AttemptOptions attempt) =>
        new NodeTransaction(runtime, gateways, attempt, ForEvents(attempt.Options), ObserverOf(attempt));

    public void Serve(ProgramRunner run) => Programs.RunOfFacade = run;

    public void ServeKeyScripts(KeyScriptRunner run) => _settings.Scripts.Runner = runtime.IsInProgram ? null : run;

    // An attempt with options of its own shares no commit, so all changes are those of its connection.
    private Action<TransactionResponse> ObserverOf(AttemptOptions attempt) =>
        attempt.Options.Connection == 0 ? _observe ??= ObserverOf(connection: 0) : ObserverOf(attempt.Options.Connection);

    private Action<TransactionResponse> ObserverOf(long connection) => commit => Observe(commit, connection);

    private void Observe(TransactionResponse commit, long connection)
    {
        foreach (KeyChange change in commit.Changes)
        {
            (EntryKey key, KeyEventKind kind, WriteReceipt? receipt, long version) = change;
            traffic.Keys?.Add(key, kind == KeyEventKind.Delete ? 0 : null);
            if (!events.IsActive)
                continue;
            WriteReceipt written = version > 0
                ? StrongKeys.ReceiptOf(key, new StepResult(kind == KeyEventKind.Delete ? 0 : version))
                : receipt ?? new WriteReceipt(Tag: null, Context: null, kind == KeyEventKind.Delete ? 0 : 1, Quorum: null);
            events.Record(kind, key, commit.Error is { } error ? error : written, connection, change.Expiry);
        }
    }

    private static RunCommand[] RunOf(string bucket, ReadOnlySpan<PipelinedCommand> commands, bool isResp3)
    {
        RunCommand[] run = commands.Length == 1 && s_singles is { Count: > 0 } free ? free.Pop() : new RunCommand[commands.Length];
        for (int at = 0; at < run.Length; at++)
        {
            var operation = new CommandOperation(commands[at].Parts, isResp3, commands[at].Parsed);
            run[at] = new RunCommand(StoreKey.Of(bucket, commands[at].Key), operation);
        }

        return run;
    }

    private GatewayRunResponse Stopped(RunCommand[] run) =>
        new([.. run.Select(one => gateways.Stopped(one.Operation.IsRead ? KvOutcome.NotAttempted : KvOutcome.Indeterminate))]);

    private void Observe(EntryKey key, CommandOperation operation, KvResult<OperationResult> done, WriteReceipt? receipt, long connection)
    {
        if (done.Error is { } error)
            events.Record(operation.Deletes ? KeyEventKind.Delete : KeyEventKind.Put, key, error);
        if (done.ValueOrDefault is not { } result)
            return;
        if (result.Change is { } kind && events.IsActive)
        {
            receipt ??= new WriteReceipt(Tag: null, Context: null, result.Siblings, Quorum: null);
            events.Record(kind, key, receipt, connection, operation.ExpiryChange);
        }

        traffic.Keys?.Add(key, result.Change == KeyEventKind.Delete ? 0
            : operation.Overwrites ? operation.Parts.Skip(2).Max(static part => part.Length) : null);
    }

    private async ValueTask<GatewayOperationResponse> SendAsync(EntryKey key, CommandOperation operation, RequestOptions options)
    {
        if (StrongNames.IsStrong(key.Bucket))
            return await new RegisterCalls(runtime, gateways).RunAsync(key, operation, options);
        StoreKey? hashed = GatewayCalls.HashOf(key);
        if (!runtime.TryAsk(
            gateways.Of(hashed),
            (key, operation, options, hashed),
            static (ask, replyTo) => new GatewayOperationRequest(ask.key, ask.operation, ask.options, replyTo, ask.hashed),
            CancellationToken.None,
            out ValueTask<Message> reply))
            return new(gateways.Busy());
        try
        {
            return (GatewayOperationResponse)await reply;
        }
        catch (NodeStoppedException)
        {
            return new(gateways.Stopped(KvOutcome.Indeterminate));
        }
    }
}
