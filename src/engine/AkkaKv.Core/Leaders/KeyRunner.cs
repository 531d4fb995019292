using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>Computes what operations make of a version of a key. It changes no state of its leader but the next ballot.</summary>
internal sealed class KeyRunner(Leaderships node, IBallots ballots) : IWriteRules
{
    private const int FreeRunsMax = 64;

    private readonly KeyWriter _writer = new();
    private readonly Stack<CommandRun> _free = new();

    public GatewayOptions Gateway => node.Gateway;

    public ReplicaOptions Replica => node.Replica;

    public BucketCatalog Buckets => node.Ring.Buckets;

    public bool MissesOwner { get; set; }

    /// <summary>A run for commands that share one write. <see cref="EndRun"/> takes it back.</summary>
    public CommandRun BeginRun(IActorContext context, StoreKey key, KeyVersion start, CommandOperation first, long nowMillis)
    {
        CommandRun run = TakeRun(context);
        OpenChange? open = first.Overwrites ? null : start.Open;
        SiblingSet set = open is not null ? SiblingSet.Empty : first.Overwrites ? start.ToOverwrite : start.Set;
        KeyWriter.Restart(run, this, key, first, set, nowMillis);
        if (open is not null)
            run.Continue(open);
        (run.ReadBytesMax, run.Scripts) = (null, Gateway.Scripts.Runner);
        return run;
    }

    /// <param name="version">Becomes the one after the commands, unless they have changed nothing or are refused.</param>
    /// <param name="results">Gets the result of each command, unless they are refused.</param>
    /// <returns>The result of their write.</returns>
    public KvResult<OperationResult> EndRun(
        IActorContext context, StoreKey key, CommandRun run, ref KeyVersion version, long nowMillis, bool withoutContext,
        List<OperationResult>? results = null)
    {
        KvResult<OperationResult> written = OperationResult.Nothing;
        if (run.IsChanged && TryDefer(context, key, run, version, nowMillis) is { } deferred)
        {
            (written, version) = (deferred.Result, KeyVersion.Of(deferred, version.ReadAt));
        }
        else if (run.IsChanged)
        {
            bool isPlain = run.Value is { IsStructured: false, Addition: null };
            _writer.Begin(this, ballots, run.Earlier?.Base ?? (isPlain ? version.ToOverwrite : version.Set), nowMillis);
            written = _writer.Write(context, key, run, withoutContext);
            version = VersionAfter(context, key, version);
        }

        for (int at = 0; results is not null && written.IsSuccess && at < run.Count; at++)
            results.Add(run.ResultOf(at, written.Value));
        GiveBack(run);
        return written;
    }

    /// <summary>Runs a command that changes nothing.</summary>
    public OperationResult Read(
        IActorContext context, StoreKey key, KeyVersion version, CommandOperation read, long nowMillis, long? readBytesMax)
    {
        bool isLone = SiblingSetCodec.TryReadLone(version.Lone, out ReadOnlyMemory<byte> payload, out long end)
            && read.Command is { IsInternal: false } && (end == 0 || nowMillis < end);
        CommandRun run = isLone ? TakeRun(context) : BeginRun(context, key, version, read, nowMillis);
        if (!isLone)
        {
            run.ReadBytesMax = readBytesMax;
            run.Run(read);
        }

        OperationResult result = isLone ? run.Read(read, payload, end, nowMillis) : run.ResultOf(0, OperationResult.Nothing);
        GiveBack(run);
        return result;
    }

    /// <summary>The reply that a command would have. Its change is dropped.</summary>
    public ReadOnlyMemory<byte> Try(IActorContext context, StoreKey key, KeyVersion version, CommandOperation command, long nowMillis)
    {
        CommandRun run = BeginRun(context, key, version, command, nowMillis);
        run.Run(command);
        GiveBack(run);
        return run.LastReply;
    }

    /// <summary>Runs a put, an update, a delete, a cleanup or an eviction.</summary>
    public KvResult<OperationResult> Write(
        IActorContext context, StoreKey key, OrderedOperation operation, ref KeyVersion version, long nowMillis)
    {
        _writer.Begin(this, ballots, version.Set, nowMillis);
        KvResult<OperationResult> result = operation switch
        {
            WriteOperation write => _writer.Write(context, key, write),
            CommandOperation { IsEviction: true } => IsDead(context, key, version) ? OperationResult.Nothing : _writer.Delete(context, key),
            _ => _writer.Clean(context, key),
        };
        version = VersionAfter(context, key, version);
        return result;
    }

    /// <summary>A new object as its entry has it. Replicas get only committed versions, so these need no masks.</summary>
    public static SiblingSet Committed(PageStore pages, StoreKey key, SiblingSet written)
    {
        SiblingSet set = pages.Paged(key, Layers.Committed(written));
        PageStore.Prepare(set);
        return set;
    }

    // Several owners may choose the same key for an eviction.
    private static bool IsDead(IActorContext context, StoreKey key, KeyVersion version) => version.IsUnread
        ? context.Store.DeadOf(key) is not null
        : version.Set is { HasPaths: false, Plain: [] or [{ Content.IsTombstone: true }] };

    // Only a key in the overlay is hot. The write of any other may meet cold pages, for which its request can wait.
    private DeferredWrite? TryDefer(IActorContext context, StoreKey key, CommandRun run, KeyVersion version, long nowMillis)
    {
        if (run.Value is not { IsStructured: true } || run.DefaultExpiryMillis != 0 || (run.Earlier is null && (version.Index == 0
            || version.IsMixed || version.Set is not { StoredPlain: [], StoredEntries.Summary.FirstExpiryMillis: 0 })))
            return null;
        return run.Suspend(run.Earlier?.Base ?? version.Set) is { } change && change.IsSmall(Replica.ShareBytesMax)
            ? new DeferredWrite(context, key, change, ballots.NextBallot(context), nowMillis, Replica)
            : null;
    }

    private KeyVersion VersionAfter(IActorContext context, StoreKey key, KeyVersion before)
    {
        if (!_writer.IsChanged)
            return before;
        if (!_writer.Lone.IsEmpty)
            return KeyVersion.OfLone(_writer.Lone, before.ReadAt);
        return KeyVersion.Of(Committed(PageStore.Of(context), key, _writer.Set), before.ReadAt);
    }

    private CommandRun TakeRun(IActorContext context) =>
        _free.TryPop(out CommandRun? run) ? run : new CommandRun(found: null, nowMillis: 0, Gateway.Limits.ValueBytesMax, context.Random);

    private void GiveBack(CommandRun run)
    {
        if (_free.Count < FreeRunsMax)
            _free.Push(run);
    }
}
