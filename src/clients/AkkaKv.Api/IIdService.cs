using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The ways of making unique ids. docs/using/ids.md compares them.</summary>
[JsonConverter(typeof(EnumTextConverter<IdScheme>))]
public enum IdScheme
{
    /// <summary>63-bit numbers in order of time. Each node makes them without other nodes.</summary>
    Snowflake,

    /// <summary>128 bits, random (RFC 9562, version 4).</summary>
    UuidV4,

    /// <summary>128 bits, in order of time by the millisecond (RFC 9562, version 7).</summary>
    UuidV7,

    /// <summary>Numbers of one counter on a named node, or of two counters, one with odd and one with even numbers.</summary>
    Ticket,

    /// <summary>Numbers of n counters, one on each of n nodes, in steps of n.</summary>
    Increment,
}

/// <summary>Unique ids from a node.</summary>
public interface IIdService : IWorkerLeaseService
{
    /// <summary>The maximum number of ids in one call.</summary>
    public const int CountMax = 10_000;

    /// <summary>Makes ids. No id is made twice, even if a response is lost.</summary>
    /// <param name="scheme">The kind of ids.</param>
    /// <param name="count">1 to <see cref="CountMax"/>.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count = 1, CancellationToken cancellationToken = default);

    /// <summary>Decodes a Snowflake id with the cluster's layout.</summary>
    /// <param name="id">Not negative.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken = default);
}

/// <summary>Ids as text, because JSON readers lose digits of 63-bit numbers.</summary>
/// <param name="Ids">In increasing order, where the scheme has one.</param>
/// <param name="Warning">A warning for the operator, such as the end of the time bits within five years; null for none.</param>
public sealed record IdBatch(IReadOnlyList<string> Ids, string? Warning = null);

/// <summary>The parts of a Snowflake id.</summary>
/// <param name="Id">The id.</param>
/// <param name="Time">When it was made, by the clock of the node that made it.</param>
/// <param name="Datacenter">The upper part of the worker number.</param>
/// <param name="Machine">The lower part of the worker number.</param>
/// <param name="Sequence">Its number within the millisecond.</param>
public sealed record SnowflakeInfo(long Id, DateTimeOffset Time, int Datacenter, int Machine, int Sequence);
