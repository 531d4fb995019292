using AkkaKv.Contract;

namespace AkkaKv.Node.Tests.Contract;

/// <summary>A node with one event loop: every message within a node stays on it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class OneLoopContractTests : HostContract
{
    protected override bool Repeats => false;

    protected override IContractHost MakeHost(int nodes, ulong seed = 1) => new NodeContractHost(nodes, loops: 1, Partitions);
}

/// <summary>A node with several event loops.</summary>
public sealed class ThreeLoopsContractTests : HostContract
{
    protected override bool Repeats => false;

    protected override IContractHost MakeHost(int nodes, ulong seed = 1) => new NodeContractHost(nodes, loops: 3, Partitions);
}
