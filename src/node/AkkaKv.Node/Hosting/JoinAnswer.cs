using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Hosting;

/// <summary>The response of a cluster's node to a node that wants to join.</summary>
/// <param name="Configuration">The cluster's configuration if the node is admitted; null if not.</param>
/// <param name="Detail">The response as text, or the reason for a missing one.</param>
internal sealed record JoinAnswer(ClusterConfiguration? Configuration, string Detail)
{
    /// <param name="configuration">The cluster's configuration in the form that nodes read.</param>
    public static JoinAnswer Accepted(byte[] configuration, string detail) =>
        ConfigurationCodec.TryDecode(configuration, out ClusterConfiguration? read) ? new JoinAnswer(read, detail) : Unreadable();

    /// <summary>The response has no configuration, or one of another release.</summary>
    public static JoinAnswer Unreadable() => Refused(
        "wrong-version", "its response has no configuration that this release can read. Run the same release on both.");

    /// <summary>There was no response.</summary>
    public static JoinAnswer Unreachable(string why) => new(null, $"unreachable: {why}");

    /// <summary>The node refuses the new one.</summary>
    public static JoinAnswer Refused(string? reason, string detail) => new(null, $"refused ({reason ?? "no reason given"}): {detail}");
}
