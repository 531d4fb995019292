using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>
/// Learns in the background which node is behind each endpoint, and which nodes own each partition. No call waits for it, and an old or
/// missing ring costs only a forward: any node serves any key.
/// </summary>
/// <remarks>A node names itself, so its endpoint need not be the URL that the cluster knows. See ADR 67.</remarks>
internal sealed class RingDiscovery(AkkaKvClientOptions options, TimeProvider time, EndpointRing endpoints, EndpointSender sender)
{
    /// <summary>A program with fewer calls would spend more on the ring than it saves.</summary>
    private const int CallsMin = 64;

    private int _calls;
    private int _isRunning;
    private long _endedAt;
    private ReportedRing? _ring;

    /// <summary>Notes a call about one key, and starts a refresh when one is due. So an idle client sends nothing.</summary>
    public void Use()
    {
        if (endpoints.Listed.Length == 1 && !options.DiscoverMembers)
            return;
        if (_calls < CallsMin && Interlocked.Increment(ref _calls) < CallsMin)
            return;
        long endedAt = Interlocked.Read(ref _endedAt);
        if ((endedAt == 0 || time.GetElapsedTime(endedAt) >= options.RingRefresh) && Interlocked.Exchange(ref _isRunning, 1) == 0)
            _ = RefreshAsync();
    }

    private async Task RefreshAsync()
    {
        try
        {
            var listed = await IdentifyAsync(endpoints.Listed).ConfigureAwait(false);
            _ring = await ReadRingAsync([.. listed.Select(static each => each.Endpoint)]).ConfigureAwait(false) ?? _ring;
            if (_ring is { } ring)
                endpoints.Routes = TableOf(ring, [.. listed, .. await IdentifyAsync(CandidatesOf(ring)).ConfigureAwait(false)]);
        }
        finally
        {
            Interlocked.Exchange(ref _endedAt, Math.Max(1, time.GetTimestamp()));
            Interlocked.Exchange(ref _isRunning, 0);
        }
    }

    private async Task<Identified[]> IdentifyAsync(NodeEndpoint[] asked)
    {
        Attempt[] attempts = await Task.WhenAll(asked.Select(endpoint => AskAsync(endpoint, HttpMethod.Head))).ConfigureAwait(false);
        return [.. asked.Zip(attempts, static (endpoint, attempt) =>
            RingReader.IdentityOf(attempt) is { } identity ? new Identified(endpoint, identity) : null).OfType<Identified>()];
    }

    private async Task<ReportedRing?> ReadRingAsync(NodeEndpoint[] responding) =>
        responding.MinBy(static endpoint => endpoint.IsSuspect) is { } source
            ? RingReader.RingOf(await AskAsync(source, HttpMethod.Get).ConfigureAwait(false))
            : null;

    private Task<Attempt> AskAsync(NodeEndpoint endpoint, HttpMethod method) =>
        sender.SendAsideAsync(endpoint, RingReader.ShapeOf(method, options.AttemptTimeout));

    private NodeEndpoint[] CandidatesOf(ReportedRing ring)
    {
        if (!options.DiscoverMembers || ring.ClusterId.Length == 0)
            return [];
        NodeEndpoint[] known = endpoints.Routes?.Endpoints ?? [];
        return [.. ring.Members.Select(static member => member.Url).OfType<Uri>().Except(options.Endpoints).Where(MayContact)
            .Select(url => Array.Find(known, endpoint => endpoint.Url == url && !endpoint.IsSuspect)
                ?? new NodeEndpoint(url, options, time) { IsDiscovered = true })];
    }

    // The loopback address of another machine would be a program on this one.
    private bool MayContact(Uri url) =>
        url.UserInfo.Length == 0
        && (url.Scheme == Uri.UriSchemeHttps || options.Endpoints.All(listed => listed.Scheme == url.Scheme))
        && (!url.IsLoopback || options.Endpoints.All(static listed => listed.IsLoopback));

    // A member's own URL comes last and wins, because a listed one may be a load balancer.
    private RouteTable TableOf(ReportedRing ring, Identified[] found)
    {
        NodeEndpoint?[] members = [.. ring.Members.Select(member => new NodeIdentity(ring.ClusterId, member.Name))
            .Select(identity => Array.FindLast(found, each => each.Identity == identity)?.Endpoint)];
        MarkFar(ring, found);
        return new RouteTable(
            [.. endpoints.Listed.Union(members.OfType<NodeEndpoint>())],
            [.. ring.Owners.Select(owners => owners.Select(index => members[index]).OfType<NodeEndpoint>()
                .Where(static endpoint => !endpoint.IsFar).ToArray())],
            time.GetTimestamp());
    }

    // The client is in the datacenter of its first listed endpoint. One that is silent now keeps its datacenter from before.
    private void MarkFar(ReportedRing ring, Identified[] found)
    {
        foreach ((NodeEndpoint endpoint, NodeIdentity identity) in found)
            endpoint.Datacenter = Array.Find(ring.Members, member => member.Name == identity.Name).Datacenter;
        string? own = Array.Find(endpoints.Listed, static endpoint => endpoint.Datacenter is not null)?.Datacenter;
        foreach ((NodeEndpoint endpoint, _) in found)
            endpoint.IsFar = own is not null && endpoint.Datacenter != own;
    }

    private sealed record Identified(NodeEndpoint Endpoint, NodeIdentity Identity);
}
