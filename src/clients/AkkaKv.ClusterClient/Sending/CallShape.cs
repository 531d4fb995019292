namespace AkkaKv.ClusterClient.Sending;

/// <summary>The rules for sending and repeating a call.</summary>
/// <param name="IsRepeatable">Sent again when no response arrives: it changes nothing, or not twice.</param>
/// <param name="Timeout">The deadline that the request itself states; null for none.</param>
internal readonly record struct CallShape(bool IsRepeatable, TimeSpan? Timeout)
{
    /// <summary>The call changes nothing, so its outcome is never unknown.</summary>
    public bool IsRead { get; init; } = IsRepeatable;

    /// <summary>The time for which the node may hold the request, beside its timeout.</summary>
    public TimeSpan Wait { get; init; }

    /// <summary>At the client's limit of calls it waits for a place instead of being refused.</summary>
    public bool Queues { get; init; }

    public static CallShape Repeatable(TimeSpan? timeout) => new(true, timeout);

    public static CallShape Write(TimeSpan? timeout) => new(false, timeout);
}
