using AkkaKv.Api;

namespace AkkaKv.Client.Sending;

/// <summary>The result of one attempt: a response or an error.</summary>
/// <param name="Received">The response; null when there is none.</param>
/// <param name="Error">The error; null for a successful response.</param>
/// <param name="NothingSent">True when no connection could be made, so that no node has seen the request.</param>
/// <param name="RetryAfter">The pause that the node requested.</param>
/// <param name="EndsConnection">True when the node closes the connection after its response, as a node does before it stops.</param>
internal sealed record Attempt(
    Received? Received, KvError? Error, bool NothingSent = false, TimeSpan? RetryAfter = null, bool EndsConnection = false)
{
    /// <summary>True when the call left the client's queue for a suspect node. That does not count as an attempt.</summary>
    public bool IsEvicted { get; init; }

    /// <summary>True when the TLS handshake was refused. Another endpoint may work, but a retry of this one does not.</summary>
    public bool IsUntrusted => NothingSent && Error is { Retryable: false };

    /// <summary>True when the error concerns only this node: it starts, stops, waits to join or has left.</summary>
    public bool IsAboutNode => NothingSent || Error is { Code: KvErrorCode.NotReady };
}
