using AkkaKv.Api;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The content of a write.</summary>
/// <param name="IsForwarded">Another node forwarded it, and asks another owner if this one refuses.</param>
/// <param name="PassedOnBy">The epoch of the ring by which that node chose this one; 0 when unknown.</param>
public sealed record WriteContent(
    VersionVector Context, ValueContent Value, bool LastWriteWins, bool IsForwarded = false, long PassedOnBy = 0)
{
    /// <summary>The node's wall clock is far ahead of every other member's.</summary>
    public bool IsClockAhead { get; init; }

    /// <summary>As in <see cref="RequestOptions"/>.</summary>
    public bool WithoutContext { get; init; }

    /// <summary>When the first node received a copy, in Unix milliseconds; 0 for other writes. See <see cref="CopyDots"/>.</summary>
    public long CopiedAtMillis { get; init; }

    /// <summary>The write is an update or a structured value.</summary>
    public bool IsStructured => ContentTypes.IsStructured(Value.ContentType);
}
