using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Runs operations of one key on its object, one after the other. It sends and stores nothing.</summary>
/// <param name="replayedBytesMax">As <see cref="KeyWriter.ReplayedBytesMax"/>.</param>
internal sealed class OperationBatch(int? replayedBytesMax = null)
{
    private readonly KeyWriter _writer = new() { ReplayedBytesMax = replayedBytesMax };
    private PartitionView _view = null!;
    private Election _election = null!;
    private long? _readBytesMax;

    public long WorkBytes => _writer.WorkBytes;

    /// <summary>The object after the operations.</summary>
    public SiblingSet Set => _writer.Set;

    /// <inheritdoc cref="KeyWriter.Lone"/>
    public ReadOnlyMemory<byte> Lone => _writer.Lone;

    public bool IsChanged => _writer.IsChanged;

    /// <summary>One for each operation that has run.</summary>
    public List<KvResult<OperationResult>> Results { get; } = new(capacity: 1);

    /// <inheritdoc cref="CommandRun.Refusal"/>
    public KvError? Refusal { get; private set; }

    /// <summary>Further operations would keep the event loop too long.</summary>
    public bool IsFull => WorkBytes >= CommandRun.WorkBytesMax;

    /// <param name="nowMillis">The wall clock for all operations.</param>
    /// <param name="readBytesMax">As <see cref="CommandRun.ReadBytesMax"/>.</param>
    public OperationBatch Begin(PartitionView view, Election election, SiblingSet start, long nowMillis, long? readBytesMax = null)
    {
        Results.Clear();
        (_view, _election, _readBytesMax, Refusal) = (view, election, readBytesMax, null);
        _writer.Begin(view, election, start, nowMillis);
        return this;
    }

    public void Clear()
    {
        Results.Clear();
        _writer.Set = SiblingSet.Empty;
    }

    /// <param name="isCurrent">False lets only an overwrite come first.</param>
    /// <param name="takesAll">It continues when it is full.</param>
    public OperationBatch Run(IActorContext context, List<OrderRequest> requests, bool isCurrent, bool takesAll)
    {
        while (Results.Count < requests.Count && (takesAll || !IsFull)
            && (isCurrent || IsChanged || requests[Results.Count].Operation.Overwrites))
            RunNext(context, requests);
        return this;
    }

    /// <summary>Runs the first operation that has no result yet, and the commands that can share its write.</summary>
    public void RunNext(IActorContext context, List<OrderRequest> requests)
    {
        OrderRequest next = requests[Results.Count];
        switch (next.Operation)
        {
            case KeyAccess access: Results.Add(Access(context, next, access)); break;
            case var _ when !Set.Intent.IsEmpty: Results.Add(TransactionErrors.Unsettled); break;
            case CommandOperation { IsCleanup: true }: Results.Add(_writer.Clean(context, next.Key)); break;
            case CommandOperation: RunCommands(context, requests, commandsMax: requests.Count - Results.Count); break;
            case WriteOperation write: Results.Add(_writer.Write(context, next.Key, write)); break;
            default: Results.Add(OrderErrors.Changed()); break;
        }
    }

    /// <summary>Gives the unchanged object a ballot of this term.</summary>
    public void WriteBack(IActorContext context, List<OrderRequest> requests)
    {
        // Only a delete outranks a value that was set without a majority. Any other command has merely found nothing.
        bool yields = !requests.Exists(static one => one.Operation is CommandOperation { Deletes: true });
        var tombstone = new ValueContent(default, null, _writer.NowMillis, IsTombstone: true) { Yields = yields };
        _writer.Set = Layers.WrittenBack(Set, _election.NextBallot(context), tombstone);
    }

    /// <summary>The result of an operation, once <see cref="Set"/> is committed.</summary>
    public KvResult<OperationResult> CommittedResultOf(int index, OrderRequest request) =>
        request is { WithoutContext: false, Operation: CommandOperation { IsBarrier: true } } && Results[index].ValueOrDefault is { } read
            ? read with { Seen = Set.Seen }
            : Results[index];

    /// <summary>Brings the changes of commands into <see cref="Set"/>.</summary>
    public KvResult<OperationResult> Write(IActorContext context, List<OrderRequest> requests, CommandRun run) =>
        _writer.Write(context, requests[0].Key, run, requests.TrueForAll(static one => one.WithoutContext));

    private KvResult<OperationResult> Access(IActorContext context, OrderRequest request, KeyAccess access)
    {
        var value = new OrderedValue(_view, _election, request, Set) { Key = request.Key, NowMillis = _writer.NowMillis };
        if (!access.Run(context, value).TryGetValue(out AccessResult? done, out KvError? error))
            return error;
        (var after, ReadOnlyMemory<byte> reply) = ((OrderedValue)done.Value, TransactionCodec.Encode(done.Reply));
        (_writer.Set, _writer.IsChanged, _writer.WorkBytes) = (after.Set, IsChanged || after.Set != Set, WorkBytes + reply.Length);
        return after.Written with { Reply = reply };
    }

    private void RunCommands(IActorContext context, List<OrderRequest> requests, int commandsMax)
    {
        OrderRequest first = requests[Results.Count];
        CommandRun run = replayedBytesMax is { } bytesMax
            ? new CommandRun(found: null, _writer.NowMillis, bytesMax, context.Random)
            : _view.Loop.Commands ??= new(found: null, _writer.NowMillis, _view.Gateway.Limits.ValueBytesMax, context.Random);
        KeyWriter.Restart(run, _view, first.Key, first.Operation, Set, _writer.NowMillis).ReadBytesMax = _readBytesMax;
        (run.Work, run.Scripts) = (_writer.Bounds.Work, _view.Gateway.Scripts.Runner);
        do
        {
            run.Run((CommandOperation)requests[Results.Count + run.Count].Operation);
        }
        while (run.Count < commandsMax && run.TakesMore
            && requests[Results.Count + run.Count].Operation is CommandOperation { IsCleanup: false });

        _writer.WorkBytes += run.WorkBytes;
        KvResult<OperationResult> written = run.IsChanged ? Write(context, requests, run) : OperationResult.Nothing;
        if (written.Error is not null && run.Count > 1)
        {
            // One command has made the value too large for all.
            RunCommands(context, requests, commandsMax: 1);
            return;
        }

        Refusal ??= run.Refusal ?? written.Error;
        for (int index = 0; index < run.Count; index++)
            Results.Add(written.ValueOrDefault is { } shared ? run.ResultOf(index, shared) : written);
    }
}
