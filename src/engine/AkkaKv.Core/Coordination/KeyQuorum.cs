using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Coordination;

/// <summary>The read or the write of one key within a <see cref="QuorumCoordinator"/>, whose address and timer it shares.</summary>
public abstract class KeyQuorum
{
    /// <summary>When it needs <see cref="OnDue"/>, by the node's monotonic clock.</summary>
    internal TimeSpan DueAt { get; private protected set; } = TimeSpan.MaxValue;

    /// <summary>It takes no further calls.</summary>
    internal bool HasEnded { get; private protected set; }

    /// <param name="firstTicket">The tickets of its requests count up from this one.</param>
    internal abstract void Start(IActorContext context, ulong firstTicket);

    /// <summary>Takes a reply with one of its tickets, or a ring.</summary>
    internal abstract void Receive(IActorContext context, Message message);

    internal abstract void OnDue(IActorContext context);
}
