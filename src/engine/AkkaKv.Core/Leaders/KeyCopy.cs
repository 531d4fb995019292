using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Leaders;

/// <summary>One key or register as one transaction sees it. It is also that transaction's hold.</summary>
internal abstract class KeyCopy(StoreKey key, LeaderTransaction owner)
{
    private static readonly OperationResult Yes = new(((Reply)1).Bytes);

    // The transaction fills a new collection piece by piece. Its reads see the value before that.
    private bool _isFilling;

    public StoreKey Key => key;

    public LeaderTransaction Owner => owner;

    /// <summary>Clients were blocked on the key when it was taken. Later ones are concurrent with all that the transaction does.</summary>
    public bool HasBlockedClients { get; set; }

    /// <summary>The version that the transaction has found; null before its first command.</summary>
    public KeyVersion? Start { get; private set; }

    /// <summary>After the commands up to the last <see cref="Flush"/>.</summary>
    public KeyVersion? Version { get; protected set; }

    /// <summary>Describes the last write; null without a change.</summary>
    public OperationResult? Written { get; protected set; }

    /// <summary>A version and its write, which a large commit has encoded ahead; null for none.</summary>
    public (KeyVersion Version, KeyWrite Write)? Encoded { get; set; }

    /// <summary>The bytes of the commands that have changed it.</summary>
    public long ChangeBytes
    {
        get;
        protected set => (owner.ChangeBytes, field) = (owner.ChangeBytes + value - field, value);
    }

    /// <summary>False if a read may simply precede the transaction.</summary>
    /// <remarks>One with several groups may have its place in the order already, because another group has confirmed it.</remarks>
    public bool StopsReads => (owner.IsSpanning && ChangeBytes > 0) || owner.IsWoken || owner.Stage == HoldStage.Prepared;

    /// <summary>About what its change adds to an entry.</summary>
    public long EntryBytes => Version is null || Version == Start ? 0 : Version.Bytes + (Version.IsPaged ? ChangeBytes : 0);

    /// <summary>True when a command could need a value that was not read.</summary>
    public abstract bool NeedsStart { get; }

    /// <summary>The size of its entries after the last piece of a collection.</summary>
    protected abstract long EntriesBytes { get; }

    /// <param name="firstVersion">For a register: see <see cref="RegisterRuns.NextVersionOf"/>.</param>
    public virtual void Begin(IActorContext context, KeyVersion start, long firstVersion) => (Start, Version) = (start, start);

    /// <returns>An error aborts the transaction. That of the command itself is its reply.</returns>
    public KvResult<OperationResult> Run(IActorContext context, KeyRunner runner, CommandOperation command)
    {
        // A collection that is built in pieces stays in memory, so its steps need neither a pace nor a seal.
        switch (command.Command is { IsInternal: false } ? "" : command.Request.Name)
        {
            case PieceSteps.PaceName or PieceSteps.SealName:
                return Yes;
            case PieceSteps.FilledName:
                _isFilling = false;
                DropReplaced();
                return Yes;
            case PieceSteps.AddName when !_isFilling && command.Parts is [_, var name, ..]:
                _isFilling = true;
                var delete = new CommandOperation(Request.Of("del", name).Parts, IsResp3: false);
                return (KeepReplaced(context, runner) ?? RunCommand(context, runner, delete).Error ?? Flush(context, runner))
                    ?? AddPiece(context, runner, command);
            case PieceSteps.AddName:
                return AddPiece(context, runner, command);
            default:
                return RunCommand(context, runner, command);
        }
    }

    /// <summary>Brings the commands so far into <see cref="Version"/>.</summary>
    /// <returns>A refusal, which aborts the transaction.</returns>
    public abstract KvError? Flush(IActorContext context, KeyRunner runner);

    /// <inheritdoc cref="Run"/>
    protected abstract KvResult<OperationResult> RunCommand(IActorContext context, KeyRunner runner, CommandOperation command);

    /// <summary>Later reads see the present value, until <see cref="DropReplaced"/>.</summary>
    protected abstract KvError? KeepReplaced(IActorContext context, KeyRunner runner);

    protected abstract void DropReplaced();

    private KvResult<OperationResult> AddPiece(IActorContext context, KeyRunner runner, CommandOperation piece)
    {
        long before = EntriesBytes;
        KvResult<OperationResult> result = RunCommand(context, runner, piece);
        owner.FilledBytes += Math.Max(0, EntriesBytes - before);
        return result;
    }
}
