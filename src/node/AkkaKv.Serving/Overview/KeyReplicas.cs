using System.Text.Json.Serialization;
using AkkaKv.Api;

namespace AkkaKv.Serving.Overview;

/// <summary>The versions of one key on each of its owners.</summary>
internal sealed record KeyReplicas(int Partition, IReadOnlyList<KeyReplica> Replicas);

[JsonConverter(typeof(EnumTextConverter<ReplicaState>))]
internal enum ReplicaState
{
    /// <summary>It has seen all writes that the responding owners have seen.</summary>
    Current,
    Behind,
    Empty,
    Unreachable,

    /// <summary>The owner is reachable, but has not read the key.</summary>
    Failed,
}

/// <summary>The object of one owner: its version vector, the number of entries of a structured value, and its plain values.</summary>
internal sealed record KeyReplica(
    string Node, ReplicaState State, IReadOnlyList<string> Seen, int Entries, IReadOnlyList<HeldVersion> Versions);

internal sealed record HeldVersion(
    string Tag, int Bytes, string? ContentType, DateTimeOffset WrittenAt, DateTimeOffset? ExpiresAt, bool Deleted);
