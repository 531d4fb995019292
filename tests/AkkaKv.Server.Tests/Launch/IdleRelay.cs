using AkkaKv.Api;
using AkkaKv.Serving;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Server.Tests.Launch;

/// <summary>The relay of a node without peers and without requests.</summary>
internal sealed class IdleRelay : INodePeers, ILegacyRelay
{
    public bool DeclinesForwards { get; private set; }

    public string Self => "a";

    public IReadOnlyList<string> ReachablePeers => [];

    ILegacyRelay INodePeers.Relay => this;

    public bool HasPeerWithoutStructures => false;

    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    public IEnumerable<string> ReachableMembersAt(ulong token) => [Self];

    public void Avoid(string node) => throw new NotSupportedException();

    public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => Task.FromResult(DeclinesForwards = true);

    public Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout) => throw new NotSupportedException();
}
