using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Export;

/// <summary>The cluster of the command line, for its backups, restores, exports and imports.</summary>
internal sealed class HttpCluster(AkkaKvClient client) : IBackupCluster
{
    // The node that gets the orders of a backup; null before the first view.
    private volatile Uri? _coordinator;

    public IAkkaKvClient Store => client;

    public IKeyScanner Scanner => client;

    public IClusterAdmin Admin => client.Admin;

    public INodeDiagnostics Diagnostics => client.Diagnostics;

    /// <remarks>A node that is cut off from its peers still responds, and calls all others unreachable.</remarks>
    public async Task<(RingInfo Ring, ClusterStatus Status)> ViewAsync(CancellationToken cancellation)
    {
        NodeView view = (_coordinator is { } last ? (await client.ViewAsync(last, cancellation)).ValueOrDefault : null)
            ?? (await client.ViewAsync(node: null, cancellation)).Value;
        if (ReachedIn(view) < view.Ring.Members.Count)
        {
            // Behind a mapping of ports, a member's URL may lead to another cluster.
            KvResult<NodeView>[] others = await Task.WhenAll(CandidatesOf(view).Select(url => client.ViewAsync(url, cancellation)));
            view = others.Select(static one => one.ValueOrDefault).OfType<NodeView>()
                .Where(one => one.Status.ClusterId == view.Status.ClusterId).Append(view).MaxBy(ReachedIn)!;
        }

        _coordinator = view.Url;
        return (view.Ring, view.Status);
    }

    public ICheckpoints? CheckpointsOf(ClusterMember member) =>
        member.Http.Length > 0 ? client.CheckpointsOf(ConnectionFlags.ParseUrl(member.Http)) : null;

    public Task<string> IdentityAsync(CancellationToken cancellation) => ClusterIdentity.OfAsync(client, cancellation);

    public Task<CopyLimits?> LimitsAsync(CancellationToken cancellation) => client.CopyLimitsAsync(cancellation);

    public Task<DateTimeOffset?> TimeAsync(CancellationToken cancellation) => client.ClusterTimeAsync(cancellation);

    public ValueTask<KvResult<EntrySnapshot>> GetStoredAsync(EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        client.GetStoredAsync(key, options, cancellation);

    public Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions options, CancellationToken cancellation) =>
        client.HeadManyAsync(keys, options, cancellation);

    public async Task<KvError?> CheckUsersAsync(CancellationToken cancellation) => (await client.Access.SummaryAsync(cancellation)).Error;

    public Task<KvResult<AccessRestored>> RestoreUsersAsync(byte[] document, CancellationToken cancellation) =>
        client.Access.RestoreAsync(document, cancellation).AsTask();

    public ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken) =>
        new(client.RaiseFloorsAsync(order, cancellationToken));

    public Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken) =>
        client.SendBackupOrderAsync(order, _coordinator, cancellationToken);

    private static int ReachedIn(NodeView view) => view.Ring.Members.Count(static member => member.Reachable);

    // The members come first, because an endpoint may be a load balancer. No time is spent on those that a majority cannot reach.
    private IEnumerable<Uri> CandidatesOf(NodeView view)
    {
        bool isMajority = 2 * ReachedIn(view) > view.Ring.Members.Count;
        return UrlsOf(view.Ring.Members).Concat(client.ListedEndpoints)
            .Except(UrlsOf(view.Ring.Members.Where(member => isMajority && !member.Reachable)));

        static IEnumerable<Uri> UrlsOf(IEnumerable<MemberInfo> members) => members.Select(static member => member.HttpEndpoint)
            .Where(static url => url is { Length: > 0 }).Select(static url => ConnectionFlags.ParseUrl(url!));
    }
}
