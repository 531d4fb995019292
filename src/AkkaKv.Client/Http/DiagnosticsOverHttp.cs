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

    public async ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Get, "/ready", ReadyOrNot, cancellationToken).ConfigureAwait(false), ClusterReader.Health);

    public async ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Get, "/cluster/report", Ok, cancellationToken).ConfigureAwait(false), ReportReader.Report);

    public async ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Get, "/cluster/members", Ok, cancellationToken).ConfigureAwait(false), ClusterReader.Members);

    public async ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Get, "/cluster/ring", Ok, cancellationToken).ConfigureAwait(false), ClusterReader.Ring);

    public async ValueTask<KvResult<PlacementInfo>> PlacementAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(key.Bucket, nameof(key));
        string target = RequestPath.Of(key, "/placement", new RequestOptions(options?.N));
        return AnswerReader.Read(
            await SendAsync(HttpMethod.Get, target, Ok, cancellationToken).ConfigureAwait(false),
            received => ClusterReader.Placement(received, key));
    }

    public async ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Get, "/cluster/repair", OkOrAccepted, cancellationToken).ConfigureAwait(false), ReportReader.Repair);

    // A start is retried like a read, because a second one only joins the first.
    public async ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken = default) =>
        AnswerReader.Read(
            await SendAsync(HttpMethod.Post, "/cluster/repair", OkOrAccepted, cancellationToken).ConfigureAwait(false),
            ReportReader.Repair);

    private Task<Attempt> SendAsync(HttpMethod method, string target, HttpStatusCode[] accepted, CancellationToken cancellationToken) =>
        sendAsync(new CallShape(method, target, IsRead: true, accepted, attemptTimeout), cancellationToken);
}
