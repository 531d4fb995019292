using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client.Http;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

// Requests that any node passes on to the other members. All are safe to repeat, so they are retried like reads.
public sealed partial class AkkaKvClient
{
    // Longer than the node waits for a silent member.
    private static readonly TimeSpan RelayTimeout = TimeSpan.FromSeconds(15);

    internal IPurger Purger => new PurgerOverHttp(_sender, RelayTimeout);

    /// <summary>Removes the bytes of deleted, overwritten and expired values from the files of all members now.</summary>
    /// <remarks>It needs the permissions <c>members</c> and <c>operator</c>.</remarks>
    /// <param name="progress">Receives the state of each member twice a second.</param>
    /// <param name="cancellationToken">Ends the wait. The members continue.</param>
    /// <exception cref="AkkaKvException">The request has failed, or a member is not clean. The message names what remains.</exception>
    public Task PurgeAsync(IProgress<PurgeStatus>? progress = null, CancellationToken cancellationToken = default) =>
        PurgeRun.RequireCleanAsync(Purger, progress, cancellationToken);

    /// <summary>The whole cluster. It has rates if the last call was less than 10 s ago.</summary>
    internal ValueTask<KvResult<ClusterOverview>> OverviewAsync(CancellationToken cancellationToken) =>
        RelayAsync(HttpMethod.Get, "/cluster/overview", OverviewJson.Default.ClusterOverview, cancellationToken);

    /// <summary>Begins or ends the drain of a member.</summary>
    internal ValueTask<KvResult<ActionReceipt>> DrainAsync(string member, bool isDrained, CancellationToken cancellation) => RelayAsync(
        isDrained ? HttpMethod.Post : HttpMethod.Delete,
        $"/cluster/members/{Uri.EscapeDataString(member)}/drain",
        OverviewJson.Default.ActionReceipt,
        cancellation);

    /// <summary>Goes to this node only, once.</summary>
    internal async Task<KvResult<RefoundState>> RefoundAsync(Uri node, RefoundOrder? order, CancellationToken cancellation)
    {
        CallShape shape = order is null
            ? new(HttpMethod.Get, "/cluster/refound", IsRead: true, [HttpStatusCode.OK], RelayTimeout)
            : new(HttpMethod.Post, "/cluster/refound", IsRead: false, [HttpStatusCode.OK], RelayTimeout)
            {
                Body = JsonSerializer.SerializeToUtf8Bytes(order, OverviewJson.Default.RefoundOrder),
                ContentType = "application/json",
            };
        return AnswerReader.Read(
            await _sender.OnceAsync(node, shape, _sender.NewDeadline(), cancellation).ConfigureAwait(false),
            received => JsonSerializer.Deserialize(received.Body.Span, OverviewJson.Default.RefoundState) is { Members: not null } state
                ? state
                : throw new JsonException("it has no members"));
    }

    private async ValueTask<KvResult<T>> RelayAsync<T>(HttpMethod method, string path, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        var shape = new CallShape(method, path, IsRead: true, [HttpStatusCode.OK], RelayTimeout);
        return AnswerReader.Read(await _sender.SendAsync(shape, cancellation).ConfigureAwait(false), type, isRead: true);
    }
}
