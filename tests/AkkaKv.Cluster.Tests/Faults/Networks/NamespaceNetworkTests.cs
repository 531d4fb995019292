using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

[Trait(Tier.Name, Tier.Full)]
public sealed class NamespaceNetworkTests
{
    /// <summary>The closing sockets of a killed node keep its namespace alive. An open handle does the same for as long as needed.</summary>
    [NamespaceFact]
    public void A_network_can_be_made_while_the_kernel_still_holds_a_namespace_of_the_one_before()
    {
        using var first = new NamespaceNetwork(1);
        using SafeFileHandle held = File.OpenHandle($"/run/netns/{NamespaceNetwork.SpaceOf(0)}");
        first.Dispose();

        Should.NotThrow(() => new NamespaceNetwork(1).Dispose());
    }
}
