using AkkaKv.Api;
using AkkaKv.Redis.Clients;
using AkkaKv.Serving;
using AkkaKv.Serving.Legacy;

namespace AkkaKv.Redis.Tests.Execution;

/// <summary>One node is the primary of all slots.</summary>
internal sealed class Relay(string self, Func<RedisNode> primary) : INodePeers, ILegacyRelay, ICommandHost
{
    public string Self => self;

    public IReadOnlyList<string> ReachablePeers { get; init; } = [];

    /// <summary>Null for a store without primaries.</summary>
    public ICommandStore Commands { get; init; } = null!;

    ILegacyRelay INodePeers.Relay => this;

    public bool HasPeerWithoutStructures { get; init; } = true;

    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    public IEnumerable<string> ReachableMembersAt(ulong token) => ["primary"];

    public void Avoid(string node) => throw new NotSupportedException();

    public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public async Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout) =>
        (await primary().RelayServer.ServeAsync(request)).ToArray();
}
