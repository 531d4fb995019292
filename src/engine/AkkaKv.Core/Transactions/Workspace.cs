using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Transactions;

/// <summary>Keeps the writes of a transaction that need no reply, until its next round or its commit takes them along.</summary>
/// <remarks>
/// The scripts of a pipeline may share one transaction, of which each is a *part*.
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

    internal Workspace(long writtenBytesMax) => _writtenBytesMax = writtenBytesMax;

    /// <summary>It has the commands of an earlier part.</summary>
    public bool IsShared => Part > 0;

    /// <summary>After a refusal its parts run again without deferred writes, so that each gets its error in its place.</summary>
    internal bool DefersWrites { get; init; }

    /// <summary>The number of the running part.</summary>
    internal int Part { get; private set; }

    /// <summary>The first part that has changed a key with blocked clients; null for none. They come before any later part.</summary>
    internal int? WakingPart { get; set; }

    internal bool HasUnsent => _unsent.Count > 0;

    /// <summary>Why it cannot commit. A deferred write shows its blocked clients only when its key is taken.</summary>
    internal KvError? Refusal => _writtenBytes > _writtenBytesMax ? TransactionErrors.TooManyWrites(_writtenBytesMax)
        : WakingPart < Part ? TransactionErrors.MustRunAlone
        : null;

    /// <summary>Takes writes whose replies are not needed. If one of them fails later, so does the attempt.</summary>
    /// <returns>False when the caller must run them.</returns>
    public bool TryDefer(IReadOnlyList<TransactionStep> steps)
    {
        if (!DefersWrites || _unsent.Count > 2 * TransactionLimits.SharedKeysMax || _writtenBytes > _writtenBytesMax)
            return false;
        for (int at = 0; at < steps.Count; at++)
        {
            if (steps[at].Command!.Bytes > TransactionLimits.DeferredBytesMax
                || _unsent.GetValueOrDefault(steps[at].Key) is { Count: >= CommandsOfKeyMax })
                return false;
        }

        for (int at = 0; at < steps.Count; at++)
            Defer(steps[at]);
        return true;
    }

    /// <summary>Begins a further part.</summary>
    /// <returns>False when that must wait for the next transaction.</returns>
    public bool TryBeginPart()
    {
        if (WakingPart is not null || _writtenBytes >= SharedBytesMax)
            return false;
        Part++;
        return true;
    }

    internal List<TransactionStep> TakeUnsent()
    {
        List<TransactionStep> all = [];
        foreach (List<TransactionStep> ofKey in _unsent.Values)
            all.AddRange(ofKey);
        _unsent.Clear();
        return all;
    }

    private void Defer(TransactionStep step)
    {
        if (step.Command is { Request.Name: not PieceSteps.AddName } write && (write.Command?.Writes ?? RegisterSteps.MayWrite(write)))
            _writtenBytes += write.Bytes;
        if (!_unsent.TryGetValue(step.Key, out List<TransactionStep>? ofKey))
            _unsent.Add(step.Key, ofKey = []);
        ofKey.Add(step with { Part = Part });
    }
}
