using Akka.Cluster;
using Akka.Configuration;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Members;

/// <summary>The roles by which members of the Akka cluster are recognized as AkkaKv's.</summary>
internal static class NodeRoles
{
    /// <summary>The role of each member that hosts a node.</summary>
    public const string Any = "akkakv";

    private const string NamePrefix = "akkakv.";
    private const string DatacenterPrefix = "akkakv-dc.";

    /// <summary>HOCON that adds a node's roles to those that the program has.</summary>
    public static Config Hocon(NodeId self, Config program, string? datacenter = null)
    {
        string[] own = [Any, NamePrefix + self.Name, .. datacenter is null ? [] : new[] { OfDatacenter(datacenter) }];
        IEnumerable<string> roles = (program.IsNullOrEmpty() ? [] : program.GetStringList("akka.cluster.roles", []))
            .Union(own, StringComparer.Ordinal);
        return ConfigurationFactory.ParseString($"akka.cluster.roles = [{string.Join(", ", roles.Select(role => $"\"{role}\""))}]");
    }

    public static string OfDatacenter(string name) => DatacenterPrefix + name;

    /// <summary>The datacenter of the node on a member. Null when its settings name none.</summary>
    public static string? DatacenterOf(Member member) =>
        member.Roles.FirstOrDefault(role => role.StartsWith(DatacenterPrefix, StringComparison.Ordinal))?[DatacenterPrefix.Length..];

    /// <summary>The name of the node on a member. Null when it has none.</summary>
    public static string? NameOf(Member member)
    {
        string? role = member.Roles.FirstOrDefault(role => role.StartsWith(NamePrefix, StringComparison.Ordinal));
        return role?[NamePrefix.Length..];
    }
}
