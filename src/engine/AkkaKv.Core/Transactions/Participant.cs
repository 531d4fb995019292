using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Transactions;

/// <summary>An ordinary key or a register, as the coordinator of a transaction knows it.</summary>
/// <param name="name">The first key of a client that it holds.</param>
internal sealed class Participant(StoreKey key, EntryKey name)
{
    private readonly List<(int Part, EntryKey Key, KeyEventKind Kind, ExpiryChange Expiry)> _changes = new(capacity: 1);

    public StoreKey Key => key;

    public EntryKey Name => name;

    /// <summary>For a register: its steps go to the primary without an offer. A repeated attempt takes any owner.</summary>
    public bool IsAtPrimary { get; set; }

    /// <summary>Its commands in the present request, with their positions there.</summary>
    public List<(int Index, TransactionStep Step)> Steps { get; } = new(capacity: 1);

    public CommandOperation[] Commands
    {
        get
        {
            CommandOperation[] all = Steps.Count == 0 ? [] : new CommandOperation[Steps.Count];
            for (int at = 0; at < all.Length; at++)
                all[at] = Steps[at].Step.Command!;
            return all;
        }
    }

    /// <summary>The number of the latest request that names it.</summary>
    public int Request { get; set; }

    /// <summary>Its primary may have a hold or a wait of the transaction.</summary>
    public bool NeedsRelease { get; set; }

    /// <summary>The client has replies from it, so its hold must last.</summary>
    public bool IsRead { get; set; }

    /// <summary>An older transaction waits for it.</summary>
    public bool IsWanted { get; set; }

    public bool IsUsed { get; set; }

    public bool MayHaveIntent { get; set; }

    /// <summary>It has a <see cref="LargeDraft"/>, which only an intent can commit.</summary>
    public bool IsSealed { get; private set; }

    /// <summary>The reply in the present request; null until it arrives.</summary>
    public TransactionReply? Reply { get; set; }

    /// <inheritdoc cref="TransactionReply.Version"/>
    public ulong Version { get; private set; }

    public WriteReceipt? Receipt { get; set; }

    /// <inheritdoc cref="TransactionReply.DefersWaiters"/>
    public bool DefersWaiters { get; private set; }

    /// <inheritdoc cref="TransactionReply.HasBlockedClients"/>
    public bool HasBlockedClients { get; private set; }

    /// <inheritdoc cref="TransactionReply.NeedsRead"/>
    public bool NeedsRead { get; private set; }

    /// <inheritdoc cref="TransactionReply.Generation"/>
    public long Generation { get; private set; }

    /// <summary>The place of its first change among the steps of the transaction; null without one.</summary>
    public (int Request, int Index)? FirstChange { get; private set; }

    /// <summary>Of the commands that have changed it.</summary>
    public long ChangeBytes { get; private set; }

    /// <summary>It has changes, or commands that have not run yet.</summary>
    public bool IsWritten => _changes.Count + Steps.Count > 0;

    /// <summary>Its primary knows nothing of the transaction yet, and it needs no <see cref="LargeDraft"/>.</summary>
    public bool MayHoldAtOnce => !NeedsRelease && !Steps.Exists(static one => one.Step.Command!.Request.Name == PieceSteps.PaceName);

    /// <summary>Adds one change for each key and transaction. Commands without a reply count as writes.</summary>
    public void AddChanges(List<KeyChange> changes)
    {
        foreach ((_, TransactionStep step) in Steps)
        {
            if (step.Command!.Command is { Writes: true })
                NoteChange(step, KeyEventKind.Put);
        }

        foreach ((_, EntryKey changed, KeyEventKind kind, ExpiryChange expiry) in _changes)
            changes.Add(new KeyChange(changed, kind, Receipt, (long)Version) { Expiry = expiry });
    }

    /// <summary>Ends the steps of the present request that have a result.</summary>
    /// <param name="replies">Those of the request; null when the client needs none.</param>
    public void Take(TransactionReply reply, ReadOnlyMemory<byte>[]? replies)
    {
        for (int at = 0; at < reply.Results.Count; at++)
        {
            replies?[Steps[at].Index] = reply.Results[at].Reply;
            IsSealed |= Steps[at].Step.Command!.Request.Name == PieceSteps.SealName;
            if (reply.Results[at].Change is not { } kind)
                continue;
            NoteChange(Steps[at].Step, kind);
            FirstChange ??= (Request, Steps[at].Index);
        }

        Steps.RemoveRange(0, reply.Results.Count);
        DefersWaiters |= reply.DefersWaiters;
        HasBlockedClients |= reply.HasBlockedClients;
        (IsRead, Version, NeedsRead, Generation, Reply) = (true, reply.Version, reply.NeedsRead, reply.Generation, null);
    }

    /// <summary>A command has changed its draft without a step.</summary>
    public void TakeChange(TransactionStep step, KeyEventKind kind, int request)
    {
        NoteChange(step, kind);
        FirstChange ??= (request, 0);
    }

    // A transaction has one change for each key: its last.
    private void NoteChange(TransactionStep step, KeyEventKind kind)
    {
        int at = _changes.Count - 1;
        while (at >= 0 && _changes[at].Part == step.Part && key.IsStrong && _changes[at].Key != step.Key)
            at--;
        ExpiryChange expiry = step.Command!.ExpiryChange;
        ChangeBytes += step.Command.Bytes;
        if (at >= 0 && _changes[at].Part == step.Part)
        {
            // A later change of the expiry must not hide that of the value.
            expiry = _changes[at].Expiry == ExpiryChange.None ? ExpiryChange.None : expiry;
            _changes.RemoveAt(at);
        }

        _changes.Add((step.Part, step.Key, kind, expiry));
    }
}
