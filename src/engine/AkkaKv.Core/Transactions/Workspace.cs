using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Transactions;

/// <summary>Keeps the writes of a transaction that need no reply from a leader, until a round or the commit takes them along.</summary>
/// <remarks>
/// The scripts of a pipeline, and the attempts of several clients, may share one transaction, of which each is a *part*.
/// Invariant: a workspace has one owner. A response lends it to the client, whose next request returns it. Its public members use nothing
/// of its event loop, so the client may use it on any thread.
/// </remarks>
public sealed class Workspace
{
    private const int CommandsOfKeyMax = 256;

    // Past this no further part begins.
    private const int SharedBytesMax = 256 << 10;

    // In the order of each key's first write. Blocked clients are served in that order.
    private readonly OrderedDictionary<EntryKey, List<TransactionStep>> _unsent = [];
    private readonly long _writtenBytesMax;
    private long _writtenBytes;
    private AwaitedKeys? _awaited;

    // An unsent write may change a key with blocked clients.
    private bool _mayWake;

    // Some steps of a call have changed their copies, and a later one must run at its leader.
    private bool _isTorn;

    internal Workspace(long writtenBytesMax) => _writtenBytesMax = writtenBytesMax;

    /// <summary>It has the commands of an earlier part.</summary>
    public bool IsShared => Part > 0;

    /// <summary>After a refusal its parts run again without deferred writes, so that each gets its error in its place.</summary>
    internal bool DefersWrites { get; init; }

    /// <summary>Null until a round asks for one.</summary>
    internal ValueCopies? Copies { get; set; }

    /// <summary>The number of the running part.</summary>
    internal int Part { get; private set; }

    /// <summary>Why it cannot commit. A deferred write shows its blocked clients only when its key is taken.</summary>
    internal KvError? Refusal => _writtenBytes > _writtenBytesMax ? TransactionErrors.TooManyWrites(_writtenBytesMax)
        : _isTorn || _awaited?.WakingPart < Part ? TransactionErrors.MustRunAlone
        : null;

    // Otherwise a command at this node would wait for a round trip with the earlier writes. Blocked clients are woken in their order.
    private bool KeepsOtherKeys => (IsShared || Copies is not null) && !IsFull && !_mayWake;

    private bool IsFull => _unsent.Count > 2 * TransactionLimits.SharedKeysMax;

    /// <summary>Runs commands on the copies of their keys, and defers those that change one.</summary>
    /// <returns>Null when the caller must send them.</returns>
    public ReadOnlyMemory<byte>[]? TryRun(IReadOnlyList<TransactionStep> steps)
    {
        if (Copies?.MayRun(steps) is not true || !MayDefer(steps))
            return null;
        var replies = new ReadOnlyMemory<byte>[steps.Count];
        for (int at = 0; at < replies.Length; at++)
        {
            if (Copies.Run(steps[at]) is not var (reply, isChange))
            {
                _isTorn |= at > 0;
                return null;
            }

            replies[at] = reply.Bytes;
            if (isChange)
                Defer(steps[at]);
        }

        return replies;
    }

    /// <summary>Takes writes whose replies are not needed. If one of them fails later, so does the attempt.</summary>
    /// <returns>False when the caller must run them. A copy stays of use that way, and shows which of them change nothing.</returns>
    public bool TryDefer(IReadOnlyList<TransactionStep> steps)
    {
        if (Copies?.MayRun(steps) is true || !MayDefer(steps))
            return false;
        Copies?.OnSent(steps);
        for (int at = 0; at < steps.Count; at++)
            Defer(steps[at]);
        return true;
    }

    /// <summary>Begins a further part.</summary>
    /// <returns>False when that must wait for the next transaction.</returns>
    public bool TryBeginPart()
    {
        if (_mayWake || _awaited?.WakingPart is not null || _writtenBytes >= SharedBytesMax)
            return false;
        Part++;
        return true;
    }

    internal void Learn(AwaitedKeys? awaited) => _awaited = awaited;

    /// <summary>True when unsent writes must run before these steps.</summary>
    internal bool HasUnsentBefore(IReadOnlyList<TransactionStep> steps) =>
        _unsent.Count > 0 && (!KeepsOtherKeys || steps.Any(step => _unsent.ContainsKey(step.Key)));

    /// <param name="before">The steps of a round; null for the commit, which takes all.</param>
    /// <returns>Null for none.</returns>
    internal List<TransactionStep>? TakeUnsent(IReadOnlyList<TransactionStep>? before)
    {
        if (_unsent.Count == 0)
            return null;
        List<TransactionStep> taken = [];
        if (before is not null && KeepsOtherKeys)
        {
            foreach (TransactionStep step in before)
                taken.AddRange(_unsent.Remove(step.Key, out List<TransactionStep>? ofKey) ? ofKey : []);
            return taken;
        }

        foreach (List<TransactionStep> ofKey in _unsent.Values)
            taken.AddRange(ofKey);
        _unsent.Clear();
        return taken;
    }

    private bool MayDefer(IReadOnlyList<TransactionStep> steps)
    {
        for (int at = 0; at < steps.Count; at++)
        {
            if (steps[at].Command!.Bytes > TransactionLimits.DeferredBytesMax
                || _unsent.GetValueOrDefault(steps[at].Key) is { Count: >= CommandsOfKeyMax })
                return false;
        }

        return DefersWrites && !IsFull && _writtenBytes <= _writtenBytesMax;
    }

    private void Defer(TransactionStep step)
    {
        if (step.Command is { Request.Name: not PieceSteps.AddName } write && (write.Command?.Writes ?? RegisterSteps.MayWrite(write)))
            _writtenBytes += write.Bytes;
        if (!_unsent.TryGetValue(step.Key, out List<TransactionStep>? ofKey))
            _unsent.Add(step.Key, ofKey = []);
        ofKey.Add(step with { Part = Part });
        _mayWake |= _awaited?.Has(step.Key) is true;
    }
}
