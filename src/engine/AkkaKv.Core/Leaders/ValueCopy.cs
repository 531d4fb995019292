using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Leaders;

/// <summary>
/// An ordinary key as one transaction sees it. Consecutive commands share one decoding of its value, and one write of its object.
/// </summary>
internal sealed class ValueCopy(StoreKey key, LeaderTransaction owner) : KeyCopy(key, owner)
{
    // Commands that share a write stay far below the limits of a single one.
    private const int SharedBytesMax = 64 << 10;

    // The commands after Version, and their bytes; null for none.
    private CommandRun? _run;
    private long _runBytes;

    // While the transaction fills a new collection piece by piece: what its reads still see.
    private KeyVersion? _replaced;

    public override bool NeedsStart => Start is null || (Version!.IsUnread && _run is null);

    protected override long EntriesBytes => Version!.Set.StoredEntries.Bytes;

    public override KvError? Flush(IActorContext context, KeyRunner runner)
    {
        if (_run is not { } run)
            return null;
        (_run, _runBytes) = (null, 0);
        KeyVersion after = Version!;
        KvResult<OperationResult> written = runner.EndRun(context, Key, run, ref after, Owner.NowMillis, Owner.WithoutContext);
        (Version, Written) = (after, after == Version ? Written : written.Value);
        return written.Error;
    }

    protected override KvResult<OperationResult> RunCommand(IActorContext context, KeyRunner runner, CommandOperation command)
    {
        if (Version!.IsUnread && _run is null && !command.Overwrites)
            return TransactionErrors.Conflict; // The overwrite before it was refused.
        if (command.Command is not { IsInternal: false } && command.Request.Name == TransactionSteps.VersionName)
            return Flush(context, runner) ?? (KvResult<OperationResult>)WatchedVersion.ResultOf(Version.Set, Owner.NowMillis);
        if (_replaced is not null && command.IsRead)
            return runner.Read(context, Key, _replaced, command, Owner.NowMillis, readBytesMax: null);
        if (_run is not null && (!_run.TakesMore || _runBytes + command.Bytes > SharedBytesMax) && Flush(context, runner) is { } refusal)
            return refusal;
        _run ??= runner.BeginRun(context, Key, Version, command, Owner.NowMillis);
        _run.Run(command);
        if (_run.Refusal is { } error)
            return error;
        (ReadOnlyMemory<byte> reply, KeyEventKind? change) = (_run.LastReply, _run.LastChange);
        (_runBytes, ChangeBytes) = (_runBytes + command.Bytes, ChangeBytes + (change is null ? 0 : command.Bytes));

        // Nothing is gained by waiting, and the next key can use the same run.
        if (command.Overwrites && Flush(context, runner) is { } tooLarge)
            return tooLarge;
        return change == KeyEventKind.Put && reply.Span.SequenceEqual(OperationResult.Stored.Reply.Span)
            ? OperationResult.Stored
            : new OperationResult(reply) { Change = change, Siblings = change is null or KeyEventKind.Delete ? 0 : 1 };
    }

    protected override KvError? KeepReplaced(IActorContext context, KeyRunner runner)
    {
        KvError? refusal = Flush(context, runner);
        _replaced = Version;
        return refusal;
    }

    protected override void DropReplaced() => _replaced = null;
}
