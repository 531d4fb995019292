using System.Net;
using AkkaKv.Serving;

namespace AkkaKv.Server.Tests.Launch;

/// <summary>The peers of a lone node without requests and without a port for Redis.</summary>
internal sealed class IdlePeers : IFacadeHost
{
    public bool DeclinesForwards { get; private set; }

    public string Self => "a";

    public IReadOnlyList<string> ReachablePeers => [];

    public ICommandStore Commands => throw new NotSupportedException();

    public bool IsFounded => true;

    public IFacadeHandler? Facade { get; set; }

    public IEnumerable<string> ReachableMembersAt(ulong token) => [Self];

    public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => Task.FromResult(DeclinesForwards = true);

    public SplitSide SideOf(IReadOnlyCollection<string> nodes) => throw new NotSupportedException();

    public IEnumerable<string> PreferredPrimariesAmong(IReadOnlyCollection<string> nodes) => throw new NotSupportedException();

    public void WantExpiries() => throw new NotSupportedException();

    public void WantUnwatchedChanges() => throw new NotSupportedException();

    public Task<long> PublishAsync(string node, byte[] channel, byte[] message) => throw new NotSupportedException();

    public Task<DnsEndPoint?> EndpointOfAsync(string node) => throw new NotSupportedException();

    public Task AnnounceStopAsync(string node) => throw new NotSupportedException();

    public Task<ReadOnlyMemory<byte>> AskAsync(string node, ReadOnlyMemory<byte> call) => throw new NotSupportedException();
}
