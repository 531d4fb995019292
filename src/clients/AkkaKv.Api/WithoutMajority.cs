using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>What a command of Redis or memcached on one key does while no majority of the key's owners is reachable.</summary>
/// <remarks>Puts, updates and typed buckets are not concerned. See docs/concepts/guarantees.md.</remarks>
[JsonConverter(typeof(EnumTextConverter<WithoutMajority>))]
public enum WithoutMajority
{
    /// <summary>Reads, SET, DEL and the commands that merge run. A reply may be outdated, and an acknowledged SET may be lost.</summary>
    Accept = 0,

    /// <summary>It fails without a change. So commands are linearizable, unless R is 1.</summary>
    Refuse = 1,
}
