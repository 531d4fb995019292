using System.Net;
using AkkaKv.Api;

namespace AkkaKv.Client.Sending;

/// <summary>The facts about a call that the sender needs to send and to retry it.</summary>
/// <param name="Method">The HTTP method.</param>
/// <param name="PathAndQuery">The target, encoded.</param>
/// <param name="IsRead">Reads change nothing and may always be repeated.</param>
/// <param name="Accepted">The statuses of successful responses.</param>
/// <param name="AttemptTimeout">The time for one attempt.</param>
/// <param name="RepeatIndeterminate">Repeats a write with an unknown outcome, with the same bytes and context.</param>
internal sealed record CallShape(
    HttpMethod Method,
    string PathAndQuery,
    bool IsRead,
    HttpStatusCode[] Accepted,
    TimeSpan AttemptTimeout,
    bool RepeatIndeterminate = false)
{
    /// <summary>The body; null for reads of one key. A delete has an empty one: see <see cref="HttpExchange"/>.</summary>
    public ReadOnlyMemory<byte>? Body { get; init; }

    /// <summary>Receives the body of the response if that fits. Only for a call that is sent once.</summary>
    public Memory<byte> ResponseBuffer { get; init; }

    public string? ContentType { get; init; }

    public WriteOrder Order { get; init; }

    /// <summary>For telemetry, where the path does not name it.</summary>
    public string? Bucket { get; init; }

    public string? Context { get; init; }

    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>Of a copied value. These all go to one node, so that the tags of siblings with equal times keep their order.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    public string? Accept { get; init; }

    /// <summary>A streamed value would not arrive within the time of one attempt.</summary>
    public bool RefusesStream { get; init; }

    /// <summary>The hash of the call's key, which chooses an owner; null for a call without one key.</summary>
    public ulong? KeyHash { get; init; }

    /// <summary>The endpoint that was chosen for the keys of combined calls.</summary>
    public NodeEndpoint? Endpoint { get; init; }

    /// <summary>Calls with the same number go to the same endpoint while that is usable; null for any.</summary>
    public uint? Affinity { get; init; }

    /// <summary>True when the node may wait for an event. Such a call takes no slot, and its silence is no sign of a hang.</summary>
    public bool IsLongPoll { get; init; }

    /// <summary>True when the body of the request or of the response may contain a password or a token.</summary>
    public bool HasSecret { get; init; }

    /// <summary>A header of every successful response of a node. Without it, any web server could acknowledge a write.</summary>
    public string? RequiredHeader { get; init; }

    /// <summary>True when the call may be sent to two nodes at the same time. By default a POST may not: it starts work.</summary>
    public bool MayHedge { get; init; } = IsRead && (Method == HttpMethod.Get || Method == HttpMethod.Head);
}
