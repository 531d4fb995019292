namespace AkkaKv.Ids;

/// <summary>Why no ids were made. The numbers travel between nodes.</summary>
public enum IdRefusalKind : byte
{
    /// <summary>The count is out of range.</summary>
    Count = 1,

    /// <summary>Ids of this kind are not set up on this node.</summary>
    NotSetUp = 2,

    /// <summary>Too many requests are waiting already.</summary>
    Busy = 3,

    /// <summary>The wall clock is behind.</summary>
    Clock = 4,

    /// <summary>The node has no worker number for the present moment.</summary>
    Grant = 5,

    /// <summary>The node's store failed to write what must be durable first.</summary>
    Store = 6,

    /// <summary>The numbers are used up.</summary>
    Spent = 7,

    /// <summary>No node answered in time.</summary>
    Silent = 8,
}

/// <summary>Why a request for ids was refused.</summary>
/// <param name="Detail">The event, its consequence and the remedy.</param>
/// <param name="IsRetryable">The same request may succeed later, or at another node.</param>
public sealed record IdRefusal(IdRefusalKind Kind, string Detail, bool IsRetryable);
