using AkkaKv.Api;
using AkkaKv.Api.Reasons;

namespace AkkaKv.Node.Services;

/// <summary>Why a client gets no worker number.</summary>
internal static class ClientLeaseErrors
{
    public static KvError NoHolder() => new(KvErrorCode.InvalidMetadata, "The holder must be a random UUID; found only zeros.");

    public static KvError ReservedKey() => new(
        KvErrorCode.Forbidden, "This key is reserved for the leases of worker numbers. Use another bucket.");

    public static KvError Unreadable() => Unavailable(
        "This node cannot read the leases of worker numbers: a newer release may have written them. Upgrade the node.");

    public static KvError Skew(string node, long clientMillis, long nodeMillis) => Unavailable(
        $"The client's clock shows {clientMillis} ms since 1970, and that of {node} shows {nodeMillis}. They must agree within a minute "
        + "for the lease of a worker number. Correct the wrong clock.");

    public static KvError Exhausted(int count, long leaseMillis) => Unavailable(
        $"All {count} worker numbers for clients are leased. The number of a crashed process is free after {leaseMillis / 1000} s "
        + "(Ids:ClientLeaseSeconds). Retry then, run fewer generators, or request blocks of ids instead.");

    public static KvError Lost(long waitMillis) => Unavailable(
        "The cluster was restored or has lost its record of the clients' worker numbers, so it leases none until all earlier leases "
        + $"have ended. Retry in {(waitMillis / 1000) + 1} s.");

    public static KvError Contended() => Unavailable("Other nodes kept changing the leases of worker numbers. Retry in a moment.");

    public static KvError Refused(Reason reason) => Unavailable($"No worker number can be leased now. {reason.Text}");

    /// <summary>A request for a lease may always be repeated, so its outcome is never reported as indeterminate.</summary>
    public static KvError StoreFailed(KvError cause) => Unavailable($"The leases of worker numbers are not available. {cause.Detail}");

    private static KvError Unavailable(string detail) => new(KvErrorCode.IdsUnavailable, detail, Retryable: true);
}
