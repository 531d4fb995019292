using System.Net;
using AkkaKv.Api;

namespace AkkaKv.Client.Sending;

/// <summary>Errors of the connection to a node, and of responses that are not from an AkkaKv node.</summary>
internal static class ClientErrors
{
    private const string RoutesAdvice =
        " A program with a node has AkkaKv's routes only if it calls MapAkkaKv, and the URL must end with the prefix of that call.";

    public static KvError Queued { get; } = new(
        KvErrorCode.Busy,
        "Timed out waiting behind this client's other calls. Nothing was sent. Make fewer calls at once, or raise Deadline.",
        Retryable: true);

    public static KvError NoConnection(Uri endpoint, string reason) => new(
        KvErrorCode.NotReady,
        $"No connection to {endpoint}: {reason}. Nothing was sent. Check that the node runs and that the address is correct.",
        Retryable: true);

    public static KvError NoSlot(Uri endpoint, int slots) => new(
        KvErrorCode.Busy,
        $"Timed out waiting behind this client's {slots} requests in flight to {endpoint}. Nothing was sent. Make fewer calls at once, or "
        + "raise Deadline or ConnectionsPerEndpointMax.",
        Retryable: true);

    public static KvError TlsFailed(Uri endpoint, string reason) => new(
        KvErrorCode.NotReady,
        $"The TLS handshake with {endpoint} failed: {reason.TrimEnd('.')}. Nothing was sent. Check that the node uses TLS, that its "
        + $"certificate is valid for {endpoint.Host}, and that the client trusts the cluster's ca.crt (AuthorityFile, or --ca).");

    public static KvError ConnectionClosed(Uri endpoint, string reason, bool isRead) => NodeErrors.NoResponse(
        $"{endpoint} closed the connection without a response ({reason})."
        + (endpoint.Scheme == Uri.UriSchemeHttp ? " A node with TLS needs an https URL." : ""),
        isRead);

    public static KvError Timeout(Uri endpoint, TimeSpan limit, bool isRead) =>
        NodeErrors.NoResponse($"Timed out after {limit.TotalSeconds:0.###} s waiting for {endpoint}.", isRead);

    /// <summary>The remaining keys of a batch were not sent.</summary>
    public static KvError NotSent(KvError earlier) => new(
        earlier.Code, $"This key was not sent, because an earlier request of its batch failed ({earlier.Slug}). Retry.", Retryable: true);

    /// <summary>A successful response that is not valid for AkkaKv. It does not show whether a write had an effect.</summary>
    public static KvError NoAkkaKvAnswer(Uri endpoint, string reason, bool isRead) => new(
        KvErrorCode.NotReady,
        $"The response of {endpoint} is not valid ({reason}). Check that it is an AkkaKv node.",
        isRead ? KvOutcome.NotAttempted : KvOutcome.Indeterminate);

    /// <summary>An error response without problem details. Only the status shows whether a write may have had an effect.</summary>
    public static KvError OfStatus(Uri endpoint, HttpStatusCode status, bool isRead)
    {
        string detail = $"The response of {endpoint} was {(int)status} without AkkaKv's problem details. Check that it is an AkkaKv node.";

        // A response to HEAD leaves out details that are too long for a header.
        if (isRead && status is HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests)
            detail += " If so, it is busy or reaches too few replicas: run `akkakv status`.";
        return status switch
        {
            HttpStatusCode.Unauthorized => new KvError(
                KvErrorCode.Unauthenticated, $"{endpoint} refused the login. Check for missing, wrong, expired or revoked credentials."),
            HttpStatusCode.Forbidden => new KvError(KvErrorCode.Forbidden, $"{endpoint} refused the request. Check the user's grants."),
            HttpStatusCode.TooManyRequests => new KvError(KvErrorCode.Busy, detail, Retryable: true),
            HttpStatusCode.RequestEntityTooLarge => new KvError(KvErrorCode.ValueTooLarge, detail),
            HttpStatusCode.RequestUriTooLong => new KvError(
                KvErrorCode.InvalidKey,
                $"{endpoint} refused the URL as too long. Use a shorter key, or raise the limit of that web server or proxy."),
            HttpStatusCode.NotFound => new KvError(KvErrorCode.InvalidMetadata, detail + RoutesAdvice) { LacksRoute = true },
            HttpStatusCode.Conflict => new KvError(KvErrorCode.TooManySiblings, detail),
            >= (HttpStatusCode)400 and < (HttpStatusCode)500 => new KvError(KvErrorCode.InvalidMetadata, detail),
            _ => new KvError(
                KvErrorCode.NotReady,
                detail,
                isRead ? KvOutcome.NotAttempted : KvOutcome.Indeterminate,
                Retryable: isRead && (int)status >= 500),
        };
    }
}
