using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>A transaction's exclusive use of a key, with the changes that only it sees. It is in the primary's memory.</summary>
/// <remarks>
/// It may be lost at any time. Each further step then fails, so the transaction runs again.
/// While it commits, a successor may begin from its result. Invariant: the successor has a version only once that result has one, so it
/// cannot commit on changes that were discarded.
/// </remarks>
internal sealed class KeyHold(TransactionId id, NodeId? via, TimeSpan since)
{
    // Together they are shorter than the timeout of the requests that wait.
    private static readonly TimeSpan WantedSilenceMax = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan RenewalPatience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(4);

    private readonly List<CommandOperation> _changes = [];
    private readonly StrongBox<ulong?> _resultVersion = new();
    private StrongBox<ulong?> _startVersion = new();
    private (HeldValue Value, Intent? Intent)? _result;
    private HeldValue? _draft;
    private long _changeBytes;
    private TimeSpan _heardAt = since;
    private TimeSpan? _askedAt;

    public TransactionId Id => id;

    /// <summary>It began as an offer to a blocked client.</summary>
    public bool IsOffer { get; init; }

    /// <summary>Once its changes are applied, the key waits for its <see cref="WaiterTurn"/>.</summary>
    public bool DefersWaiters { get; set; }

    public bool HasChanges => _changes.Count > 0;

    public bool HasRead => _draft is not null;

    /// <summary>The version from which the changes start; null while that is an unapplied intent.</summary>
    public ulong? Version => _startVersion.Value;

    /// <summary>It takes no further commands.</summary>
    public bool IsSealed => _result is not null;

    /// <summary>Set once an intent may exist.</summary>
    public DecisionId? Decision { get; set; }

    /// <summary>The coordinator knows that an older transaction waits.</summary>
    public bool IsWanted { get; private set; }

    public void Begin(HeldValue value) => (_draft, _startVersion.Value) = (value, value.Version);

    /// <returns>False when the result of the sealed predecessor cannot be read.</returns>
    public bool TryBeginAfter(IActorContext context, KeyHold predecessor)
    {
        // Not its draft: a chain of drafts would keep the pages of ever older values.
        (HeldValue value, Intent? intent) = predecessor._result!.Value;
        try
        {
            _draft = (intent is null ? value : value.Replay(context, intent))
                with { NowMillis = context.ClusterNow.ToUnixTimeMilliseconds() };
            _startVersion = predecessor._resultVersion;
            return true;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return false;
        }
    }

    /// <summary>Notes what the key will be if the transaction commits: this value, after the intent if there is one.</summary>
    public void Seal(HeldValue value, Intent? intent) =>
        (_result, _resultVersion.Value) = ((value, intent), intent is null ? value.Version : null);

    public void Renew(TimeSpan now) => (_heardAt, _askedAt) = (now, null);

    /// <param name="bytesMax">Bounds all changes, and the replies of this step.</param>
    public KvResult<TransactionReply> Run(IActorContext context, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        CommandOperation[] seeded = [.. commands.Select(command => command with { Seed = context.Random.NextUInt64() | 1 })];
        if (!AccessRules.Run(context, _draft!, seeded, bytesMax).TryGetValue(out AccessResult? done, out KvError? error))
            return error;
        _draft = done.Value;
        foreach (CommandOperation change in seeded.Where((_, index) => done.Reply.Results[index].Change is not null))
        {
            _changes.Add(change);
            _changeBytes += change.Bytes;
        }

        return _changeBytes > bytesMax ? TransactionErrors.TooLarge(bytesMax) : done.Reply with { DefersWaiters = DefersWaiters };
    }

    public Intent IntentOn(HeldValue current) =>
        new(Decision ?? default, _draft!.NowMillis, current.Basis, _draft.Condense(_changes), _draft.HasGrown);

    public void Notify(IActorContext context, StoreKey key, HoldEvent what, int command = 0)
    {
        if (what == HoldEvent.Wanted)
            IsWanted = true;
        else
            _askedAt = context.Now;
        Address to = via is { } third ? new Address(third, ActorRole.Transactions, 0) : id.Coordinator;
        context.Send(to, new HoldNotice(id, key, what, command));
    }

    /// <summary>Asks a silent coordinator for a renewal.</summary>
    /// <returns>False when that has not come.</returns>
    public bool TryKeep(IActorContext context, StoreKey key, bool othersWait)
    {
        if (_askedAt is { } asked)
            return context.Now - asked < RenewalPatience;
        if (context.Now - _heardAt > (othersWait ? WantedSilenceMax : SilenceMax))
        {
            // The notice of an older transaction may have been lost.
            IsWanted = false;
            Notify(context, key, HoldEvent.Lapsing);
        }

        return true;
    }
}
