using System.Net;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Changes of the members over HTTP, through the next endpoint in turn.</summary>
internal sealed class AdminOverHttp(RequestSender sender, TimeSpan attemptTimeout, TimeProvider time) : IClusterAdmin
{
    /// <summary>A decision may take long, so one attempt may use the whole deadline.</summary>
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(20);

    private static readonly HttpStatusCode[] Ok = [HttpStatusCode.OK];

    public async ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default) => AnswerReader.Read(
        await ReadAsync("/cluster/changes", cancellationToken).ConfigureAwait(false),
        static body => body.Filled(ResponseJson.Default.ClusterStatus));

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return ChangeAsync(HttpMethod.Post, "/cluster/changes", change, cancellationToken);
    }

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(node);
        return ChangeAsync(HttpMethod.Delete, "/cluster/changes", new { node }, cancellationToken);
    }

    public async ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default)
    {
        Attempt attempt = await ReadAsync("/cluster/plan", cancellationToken).ConfigureAwait(false);
        return attempt is { Error: { } error, Received.Status: HttpStatusCode.Conflict }
            ? error with { Code = KvErrorCode.NoPlan }
            : AnswerReader.Read(attempt, static body => body.Filled(ResponseJson.Default.ChangePlanInfo));
    }

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default) =>
        ChangeAsync(HttpMethod.Post, "/cluster/commit", new { epoch }, cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(
        IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default) =>
        ChangeAsync(HttpMethod.Post, "/cluster/abort", new { dead = dead ?? [] }, cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(
        WithoutMajority? choice, CancellationToken cancellationToken = default) => ChangeAsync(
        HttpMethod.Post, "/cluster/without-majority", new { rule = choice is { } one ? EnumText.Of(one) : "default" }, cancellationToken);

    private Task<Attempt> ReadAsync(string path, CancellationToken cancellationToken) =>
        sender.SendAsync(new CallShape(HttpMethod.Get, path, IsRead: true, Ok, attemptTimeout), cancellationToken);

    private async ValueTask<KvResult<ChangeReceipt>> ChangeAsync<T>(
        HttpMethod method, string path, T body, CancellationToken cancellationToken)
    {
        var shape = new CallShape(method, path, IsRead: false, Ok, ChangeTimeout)
        {
            Body = JsonSerializer.SerializeToUtf8Bytes(body, JsonSerializerOptions.Web),
            ContentType = "application/json",
        };
        Attempt attempt = await sender.SendAsync(shape, new Deadline(ChangeTimeout, time), cancellationToken).ConfigureAwait(false);
        return attempt is { Error: { } error, Received.Status: HttpStatusCode.Conflict }
            ? error with { Code = KvErrorCode.ChangeRefused }
            : AnswerReader.Read(attempt, static body => body.Filled(ResponseJson.Default.ChangeReceipt), isRead: false);
    }
}
