using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>Errors that arise on the way to a gateway, or from a reply that is no response to the request.</summary>
internal static class GatewayErrors
{
    public static KvError Busy(int requestsMax) => new(
        KvErrorCode.Busy,
        $"This client has {requestsMax} calls under way, its limit. Nothing was sent. Retry in a moment, or raise RequestsMax.",
        Retryable: true);

    public static KvError Timeout(TimeSpan waited, bool isRead) => NodeErrors.NoResponse(
        $"Timed out after {waited.TotalSeconds:0.###} s waiting for a response from the cluster's gateway. "
        + "Check that a contact runs and can be reached.",
        isRead);

    /// <summary>The reply is no response to the request. Another attempt would get the same.</summary>
    public static KvError OfForeign(object reply, bool isRead)
    {
        if (reply is KvFailure failure)
            return failure.Error;
        string found = reply is KvUnknown unknown
            ? $"{unknown.Manifest} in version {unknown.Version}, which this client does not know. Upgrade the client."
            : $"a {reply.GetType().Name}, which is no response to this request.";
        return NodeErrors.NoResponse($"The gateway responded with {found}", isRead) with { Retryable = false };
    }
}
