using System.Net;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Health, report, ring and repair over HTTP.</summary>
/// <param name="sendAsync">Sends a call, to the next endpoint in turn or to one node only.</param>
/// <param name="attemptTimeout">The time for one attempt.</param>
internal sealed class DiagnosticsOverHttp(
    Func<CallShape, CancellationToken, Task<Attempt>> sendAsync, TimeSpan attemptTimeout) : INodeDiagnostics
{
    private static readonly HttpStatusCode[] Ok = [HttpStatusCode.OK];
    private static readonly HttpStatusCode[] OkOrAccepted = [HttpStatusCode.OK, HttpStatusCode.Accepted];
    private static readonly HttpStatusCode[] ReadyOrNot = [HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable];

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(HttpMethod.Get, "/ready", ReadyOrNot, ClusterReader.Health, cancellationToken);

    public ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(HttpMethod.Get, "/cluster/report", Ok, ClusterReader.Report, cancellationToken);

    public ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken = default) => ReadAsync(
        HttpMethod.Get, "/cluster/members", Ok, static body => body.Filled(ResponseJson.Default.MembersBody).Members, cancellationToken);

    public ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(HttpMethod.Get, "/cluster/ring", Ok, static body => body.Filled(ResponseJson.Default.RingInfo), cancellationToken);

    public async ValueTask<KvResult<PlacementInfo>> PlacementAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(key.Bucket, nameof(key));
        string target = RequestPath.Of(key, "/placement", new RequestOptions(options?.N));
        return await ReadAsync(HttpMethod.Get, target, Ok, body => ClusterReader.Placement(body, key), cancellationToken)
            .ConfigureAwait(false);
    }

    public ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(HttpMethod.Get, "/cluster/repair", OkOrAccepted, ClusterReader.Repair, cancellationToken);

    // A start is retried like a read, because a second one only joins the first.
    public ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken = default) =>
        ReadAsync(HttpMethod.Post, "/cluster/repair", OkOrAccepted, ClusterReader.Repair, cancellationToken);

    private async ValueTask<KvResult<T>> ReadAsync<T>(
        HttpMethod method, string target, HttpStatusCode[] accepted, Func<Received, T> read, CancellationToken cancellationToken)
        where T : class
    {
        var shape = new CallShape(method, target, IsRead: true, accepted, attemptTimeout);
        return AnswerReader.Read(await sendAsync(shape, cancellationToken).ConfigureAwait(false), read);
    }
}
