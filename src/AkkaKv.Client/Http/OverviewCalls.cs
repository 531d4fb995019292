using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Requests that any node passes on to the other members. All are safe to repeat, so they are retried like reads.</summary>
internal sealed class OverviewCalls(RequestSender sender)
{
    // Longer than the node waits for a silent member.
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(15);

    public ValueTask<KvResult<ClusterOverview>> OverviewAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, "/cluster/overview", OverviewJson.Default.ClusterOverview, cancellationToken);

    public ValueTask<KvResult<ActionReceipt>> DrainAsync(string member, bool isDrained, CancellationToken cancellationToken) => SendAsync(
        isDrained ? HttpMethod.Post : HttpMethod.Delete,
        $"/cluster/members/{Uri.EscapeDataString(member)}/drain",
        OverviewJson.Default.ActionReceipt,
        cancellationToken);

    /// <summary>Goes to this node only, once.</summary>
    public async Task<KvResult<RefoundState>> RefoundAsync(Uri node, RefoundOrder? order, CancellationToken cancellation)
    {
        CallShape shape = order is null
            ? new(HttpMethod.Get, "/cluster/refound", IsRead: true, [HttpStatusCode.OK], AttemptTimeout)
            : new(HttpMethod.Post, "/cluster/refound", IsRead: false, [HttpStatusCode.OK], AttemptTimeout)
            {
                Body = JsonSerializer.SerializeToUtf8Bytes(order, OverviewJson.Default.RefoundOrder),
                ContentType = "application/json",
            };
        return AnswerReader.Read(
            await sender.OnceAsync(node, shape, sender.NewDeadline(), cancellation).ConfigureAwait(false),
            received => JsonSerializer.Deserialize(received.Body.Span, OverviewJson.Default.RefoundState) is { Members: not null } state
                ? state
                : throw new JsonException("it has no members"));
    }

    private async ValueTask<KvResult<T>> SendAsync<T>(HttpMethod method, string path, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        var shape = new CallShape(method, path, IsRead: true, [HttpStatusCode.OK], AttemptTimeout);
        return AnswerReader.Read(await sender.SendAsync(shape, cancellation).ConfigureAwait(false), type, isRead: true);
    }
}
