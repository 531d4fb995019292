using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>A spec whose servers each have a network namespace. Its facts need <see cref="NamespaceFactAttribute"/>.</summary>
public abstract class NamespaceSpec : MultiNodeSpec
{
    // The network comes first, because the controller's actor system listens on its bridge.
    private protected NamespaceSpec(MultiNodeConfig config, ITestOutputHelper output)
        : this(new NamespaceNetwork(config.Roles), config with { ControllerHost = NamespaceNetwork.OwnHost }, output)
    {
    }

    private NamespaceSpec(NamespaceNetwork network, MultiNodeConfig config, ITestOutputHelper output)
        : base(config, output) => Network = network;

    private protected NamespaceNetwork Network { get; }

    private protected override ClusterShape Adapt(ClusterShape shape) =>
        shape with { HostOf = NamespaceNetwork.HostOf, Wrapper = (index, _) => NamespaceNetwork.WrapperOf(index) };

    protected override void AfterAll()
    {
        try
        {
            base.AfterAll();
        }
        finally
        {
            Network.Dispose();
        }
    }
}
