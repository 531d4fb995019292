using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Leaders;

/// <summary>One key as one transaction sees it. Consecutive commands share one decoding of its value, and one write of its object.</summary>
internal sealed class KeyCopy(StoreKey key, LeaderTransaction owner)
{
    // Commands that share a write stay far below the limits of a single one.
    private const int SharedBytesMax = 64 << 10;

    // The commands after Version, and their bytes; null for none.
    private CommandRun? _run;
    private long _runBytes;

    // While the transaction fills a new collection piece by piece: the value that its reads still see. Else null.
    private KeyVersion? _replaced;

    public StoreKey Key => key;

    public LeaderTransaction Owner => owner;

    /// <summary>The version that the transaction has found; null before its first command.</summary>
    public KeyVersion? Start { get; private set; }

    /// <summary>After the commands up to the last <see cref="Flush"/>.</summary>
    public KeyVersion? Version { get; private set; }

    /// <summary>Describes the last write; null without a change.</summary>
    public OperationResult? Written { get; private set; }

    /// <summary>The bytes of the commands that have changed it.</summary>
    public long ChangeBytes { get; private set; }

    /// <summary>About what its change adds to an entry.</summary>
    public long EntryBytes => Version is null || Version == Start ? 0 : Version.IsPaged ? ChangeBytes : Version.Bytes;

    /// <summary>True when a command could need a value that was not read.</summary>
    public bool NeedsStart => Start is null || (Version!.IsUnread && _run is null);

    public void Begin(KeyVersion start) => (Start, Version) = (start, start);

    /// <returns>An error aborts the transaction. That of the command itself is its reply.</returns>
    public KvResult<OperationResult> Run(IActorContext context, KeyRunner runner, CommandOperation command)
    {
        if (command.Command is not { IsInternal: false } && RunInternal(context, runner, command) is { } special)
            return special;
        if (_replaced is not null && command.IsRead)
            return runner.Read(context, key, _replaced, command, owner.NowMillis, readBytesMax: null);
        if (_run is not null && (!_run.TakesMore || _runBytes + command.Bytes > SharedBytesMax) && Flush(context, runner) is { } refusal)
            return refusal;
        if (Version!.IsUnread && _run is null && !command.Overwrites)
            return TransactionErrors.Conflict; // The overwrite before it was refused.
        _run ??= runner.BeginRun(context, key, Version, command, owner.NowMillis);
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

    /// <summary>Brings the commands so far into <see cref="Version"/>.</summary>
    /// <returns>A refusal, which aborts the transaction.</returns>
    public KvError? Flush(IActorContext context, KeyRunner runner)
    {
        if (_run is not { } run)
            return null;
        (_run, _runBytes) = (null, 0);
        KeyVersion after = Version!;
        KvResult<OperationResult> written = runner.EndRun(context, key, run, ref after, owner.NowMillis, owner.WithoutContext);
        (Version, Written) = (after, after == Version ? Written : written.Value);
        return written.Error;
    }

    private static KvResult<OperationResult> Yes() => new OperationResult(((Reply)1).Bytes);

    // A collection that is built in pieces stays in memory, so its steps need neither a pace nor a seal.
    private KvResult<OperationResult>? RunInternal(IActorContext context, KeyRunner runner, CommandOperation command)
    {
        switch (command.Request.Name)
        {
            case TransactionSteps.VersionName:
                return Flush(context, runner) ?? (KvResult<OperationResult>)WatchedVersion.ResultOf(Version!.Set, owner.NowMillis);
            case PieceSteps.PaceName or PieceSteps.SealName:
                return Yes();
            case PieceSteps.FilledName:
                _replaced = null;
                return Yes();
            case PieceSteps.AddName when _replaced is null && command.Parts is [_, var name, ..]:
                KvError? error = Flush(context, runner);
                KeyVersion replaced = Version!;
                error ??= Run(context, runner, new CommandOperation(Request.Of("del", name).Parts, IsResp3: false)).Error ?? Flush(context, runner);
                _replaced = replaced;
                return error is null ? default(KvResult<OperationResult>?) : (KvResult<OperationResult>)error;
            default:
                return null;
        }
    }
}
