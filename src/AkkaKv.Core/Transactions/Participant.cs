using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Transactions;

/// <summary>An ordinary key or a register, as the coordinator of a transaction knows it.</summary>
internal sealed class Participant(StoreKey key)
{
    private readonly List<(EntryKey Key, KeyEventKind Kind)> _changes = [];

    public StoreKey Key => key;

    /// <summary>Its commands in the present request, with their positions there.</summary>
    public List<(int Index, TransactionStep Step)> Steps { get; } = [];

    public CommandOperation[] Commands => [.. Steps.Select(static one => one.Step.Command!)];

    /// <summary>The number of the latest request that names it.</summary>
    public int Request { get; set; }

    /// <summary>Its primary may have a hold or a wait of the transaction.</summary>
    public bool NeedsRelease { get; set; }

    /// <summary>The client has replies from it, so its hold must last.</summary>
    public bool IsRead { get; set; }

    /// <summary>An older transaction waits for it.</summary>
    public bool IsWanted { get; set; }

    public bool IsUsed { get; set; }

    /// <summary>The reply in the present request; null until it arrives.</summary>
    public TransactionReply? Reply { get; set; }

    /// <inheritdoc cref="TransactionReply.Version"/>
    public ulong Version { get; private set; }

    public WriteReceipt? Receipt { get; set; }

    /// <inheritdoc cref="TransactionReply.DefersWaiters"/>
    public bool DefersWaiters { get; private set; }

    /// <summary>The place of its first change among the steps of the transaction; null without one.</summary>
    public (int Request, int Index)? FirstChange { get; private set; }

    /// <summary>It has changes, or commands that have not run yet.</summary>
    public bool IsWritten => _changes.Count + Steps.Count > 0;

    /// <summary>One for each key. Commands without a reply count as writes.</summary>
    public IEnumerable<KeyChange> Changes => _changes
        .Concat(Steps.Where(static one => one.Step.Command!.Command?.Writes is true)
            .Select(static one => (one.Step.Key, Kind: KeyEventKind.Put)))
        .Reverse().DistinctBy(static one => one.Key).Reverse().Select(one => new KeyChange(one.Key, one.Kind, Receipt, (long)Version));

    public void Release(IActorContext context, KeyCalls calls, TransactionId id)
    {
        if (NeedsRelease)
            calls.Tell(context, key, TransactionVerb.Release, id);
        NeedsRelease = false;
    }

    /// <summary>Ends its part of the present request.</summary>
    /// <param name="replies">Those of the request; null when the client needs none.</param>
    public void Take(TransactionReply reply, ReadOnlyMemory<byte>[]? replies)
    {
        for (int at = 0; at < Steps.Count; at++)
        {
            replies?[Steps[at].Index] = reply.Results[at].Reply;
            if (reply.Results[at].Change is not { } kind)
                continue;
            _changes.Add((Steps[at].Step.Key, kind));
            FirstChange ??= (Request, Steps[at].Index);
        }

        Steps.Clear();
        DefersWaiters |= reply.DefersWaiters;
        (IsRead, Version, Reply) = (true, reply.Version, null);
    }
}
