using System.Globalization;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>
/// A network namespace per node, joined by a bridge: real addresses and virtual cables, so a pulled cable loses packets
/// as between machines.
/// </summary>
internal sealed class NamespaceNetwork : IDisposable
{
    // Contains the process id, so that two runs on one machine do not collide.
    private static readonly string Mark = (Environment.ProcessId % 0x10000).ToString("x", CultureInfo.InvariantCulture);
    private static readonly string Subnet = $"10.{200 + (Environment.ProcessId % 50)}.{Environment.ProcessId / 50 % 250}";

    // A hardware address that no node has.
    private const string Nowhere = "02:00:00:00:00:01";

    private readonly int _nodes;

    public NamespaceNetwork(int nodes)
    {
        _nodes = nodes;

        // A killed run with the same process id may have left its namespaces.
        Dispose();
        try
        {
            Ip("link", "add", "name", Bridge, "type", "bridge");
            Ip("addr", "add", $"{OwnHost}/24", "dev", Bridge);
            Ip("link", "set", Bridge, "up");
            for (int index = 0; index < nodes; index++)
                AddNode(index);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    private static string Bridge => $"akb{Mark}";

    /// <summary>The address of the tests in this network.</summary>
    public static string OwnHost => $"{Subnet}.254";

    /// <summary>The address of a node, by its index from 0.</summary>
    public static string HostOf(int index) => $"{Subnet}.{index + 1}";

    /// <summary>The name of a node's namespace.</summary>
    public static string SpaceOf(int index) => $"akkakv-{Mark}-{index}";

    /// <summary>The command prefix that starts a program in the node's namespace.</summary>
    public static IReadOnlyList<string> WrapperOf(int index) => ["ip", "netns", "exec", SpaceOf(index)];

    /// <summary>Pulls a node's cable: packets to and from it are lost silently.</summary>
    public void Pull(int index) => Ip("link", "set", CableOf(index), "down");

    public void Plug(int index) => Ip("link", "set", CableOf(index), "up");

    /// <summary>
    /// Loses all packets between a node and the other nodes silently. The tests themselves still reach every node.
    /// </summary>
    public void Isolate(int index) => Split([index], OthersOf(index));

    /// <summary>Ends <see cref="Isolate"/>.</summary>
    public void Rejoin(int index) => Mend([index], OthersOf(index));

    /// <summary>The same between two groups of nodes.</summary>
    public void Split(int[] one, int[] other) => ForEachLink(one, other, static (from, to) =>
        Ip("-n", SpaceOf(from), "neigh", "replace", HostOf(to), "lladdr", Nowhere, "dev", "eth0", "nud", "permanent"));

    public void Mend(int[] one, int[] other) =>
        ForEachLink(one, other, static (from, to) => Ip("-n", SpaceOf(from), "neigh", "del", HostOf(to), "dev", "eth0"));

    public void Dispose()
    {
        for (int index = 0; index < _nodes; index++)
        {
            // The kernel removes a namespace with its cable later, when its last socket has closed. The next network needs the name now.
            _ = SystemTools.WhyNot("", () => Ip("link", "del", CableOf(index)));
            _ = SystemTools.WhyNot("", () => Ip("netns", "del", SpaceOf(index)));
        }

        _ = SystemTools.WhyNot("", () => Ip("link", "del", Bridge));
    }

    private int[] OthersOf(int index) => [.. Enumerable.Range(0, _nodes).Where(other => other != index)];

    private void ForEachLink(int[] one, int[] other, Action<int, int> both)
    {
        one.Concat(other).ShouldAllBe(index => index < _nodes);
        foreach ((int near, int far) in one.SelectMany(near => other.Select(far => (near, far))))
        {
            both(near, far);
            both(far, near);
        }
    }

    private static void AddNode(int index)
    {
        Ip("netns", "add", SpaceOf(index));
        Ip("link", "add", CableOf(index), "type", "veth", "peer", "name", "eth0", "netns", SpaceOf(index));
        Ip("link", "set", CableOf(index), "master", Bridge, "up");
        Ip("-n", SpaceOf(index), "addr", "add", $"{HostOf(index)}/24", "dev", "eth0");
        Ip("-n", SpaceOf(index), "link", "set", "eth0", "up");
        Ip("-n", SpaceOf(index), "link", "set", "lo", "up");
    }

    private static string CableOf(int index) => $"akc{Mark}-{index}";

    private static void Ip(params string[] arguments) => SystemTools.Run("ip", arguments);
}
