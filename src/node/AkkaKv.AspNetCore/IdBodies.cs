using System.Text.Json.Serialization;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Ids as text: JSON numbers lose digits past 2^53.</summary>
internal sealed record IdsBody(IdScheme Scheme, int Count, IReadOnlyList<string> Ids, string? Warning);

/// <summary>The parts of a Snowflake id.</summary>
internal sealed record SnowflakeBody(string Id, DateTimeOffset Time, long UnixMillis, int Datacenter, int Machine, int Sequence);

/// <summary>The request for a lease of a worker number.</summary>
internal sealed record LeaseOrder([property: JsonRequired] Guid Holder, [property: JsonRequired] long NowMillis);

/// <summary>The request to end a lease. A missing timestamp is an error, because 0 would free the timestamps of issued ids.</summary>
internal sealed record ReleaseOrder([property: JsonRequired] Guid Holder, [property: JsonRequired] long LastMillis);
