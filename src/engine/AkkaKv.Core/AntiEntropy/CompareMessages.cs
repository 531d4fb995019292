using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>
/// Compares this node with others from now on, whether the ring names the pairs or not. It ignores the daily window and the
/// interval and keeps the throttle. Each pair is repeated until its comparison is complete; exchanges that began before do not
/// count. A run with another number replaces this one; a run without pairs only ends it. Answered by
/// <see cref="CompareResponse"/> at once and after each exchange.
/// </summary>
/// <param name="Run">A random number of the sender, echoed in the responses.</param>
/// <param name="RingEpoch">
/// The epoch of the ring by which the pairs were chosen. A replica with a newer ring neither sends nor receives objects in this run,
/// because the newer ring may no longer count it as an owner.
/// </param>
/// <param name="IsPushOnly">This node sends its objects to the peers and fetches nothing from them.</param>
public sealed record CompareStartRequest(
    ulong Run, long RingEpoch, IReadOnlyList<ExchangePair> Pairs, bool IsPushOnly, Address ReplyTo) : Message
{
    /// <summary>This node sends nothing, so a peer with a full disk does not delay the run.</summary>
    public bool IsFetchOnly { get; init; }

    /// <summary>The run of a purge has a place of its own, so it replaces no transfer's. A repeated request gets its progress.</summary>
    internal bool IsOfPurge { get; init; }

    /// <summary>The run that copies the states of leaders has a place of its own too, and precedes all others.</summary>
    internal bool IsOfSnapshots { get; init; }
}

/// <param name="Done">The pairs that were compared since the last response.</param>
/// <param name="Left">The number of pairs that are not compared yet.</param>
/// <param name="DamagedKeys">Keys of the compared pairs that one of the two could not read: they were not moved.</param>
/// <param name="Waiting">The reason why the last exchange was given up, none when it was not.</param>
public sealed record CompareResponse(ulong Run, IReadOnlyList<ExchangePair> Done, int Left, long DamagedKeys, Reason Waiting) : Message;
