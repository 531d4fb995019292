using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// Subscribes to the ring. Answered by a <see cref="RingChanged"/> with the current ring and another for each newer ring.
/// </summary>
public sealed record RingSubscribe(Address Subscriber) : Message;

/// <summary>
/// A newer topology was decided. Older epochs are ignored. The current epoch only repeats
/// <see cref="RingAdoptedByAll"/> if all confirmers have adopted it.
/// </summary>
public sealed record RingTopologyAdopted(RingTopology Topology) : Message;

/// <summary>The ring to use from now on. Its epoch is at least that of any ring sent before.</summary>
public sealed record RingChanged(RingSnapshot Ring) : Message;

/// <summary>
/// The sender, one of the ring manager's confirmers, has adopted the ring: none of its requests under an older ring is in
/// flight, and it refuses requests of other nodes under an older ring.
/// </summary>
/// <param name="Epoch">Its <see cref="RingTopology.Revision"/>.</param>
public sealed record RingConfirmed(long Epoch, Address Sender) : Message;

/// <summary>All confirmers of this node have adopted the ring of this epoch. Sent by the ring manager to the topology actor.</summary>
/// <param name="Epoch">Its <see cref="RingTopology.Revision"/>.</param>
public sealed record RingAdoptedByAll(long Epoch) : Message;

/// <summary>What a stored configuration of a founded cluster says about this node's data directory. Sent to anti-entropy.</summary>
/// <param name="IsReplaced">The node is a member under another directory, so it has lost its data.</param>
/// <param name="RingEpoch">Older rings may name other owners.</param>
public sealed record DirectoryChecked(bool IsReplaced, long RingEpoch) : Message;

/// <summary>The node will vote as soon as its cluster is founded. Sent by recovery to the topology actor.</summary>
public sealed record FounderCaughtUp : Message;

/// <summary>The node's data directory has gone back in time, so its gateways take no further request.</summary>
internal sealed record DirectoryOutdated : Message;
