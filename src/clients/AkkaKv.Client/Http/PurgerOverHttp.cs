using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Purges over HTTP. A start is retried like a read, because a second one only purges again.</summary>
internal sealed class PurgerOverHttp(RequestSender sender, TimeSpan timeout) : IPurger
{
    public Task<KvResult<PurgeStatus>> StartPurgeAsync(CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Post, subpath: "", HttpStatusCode.Accepted, cancellationToken);

    public Task<KvResult<PurgeStatus>> PurgeStatusAsync(string? id, CancellationToken cancellationToken) =>
        SendAsync(HttpMethod.Get, id is null ? "" : $"/{Uri.EscapeDataString(id)}", HttpStatusCode.OK, cancellationToken);

    private async Task<KvResult<PurgeStatus>> SendAsync(
        HttpMethod method, string subpath, HttpStatusCode expected, CancellationToken cancellationToken)
    {
        var shape = new CallShape(method, $"/cluster/purge{subpath}", IsRead: true, [expected], timeout);
        Attempt attempt = await sender.SendAsync(shape, cancellationToken).ConfigureAwait(false);
        return AnswerReader.Read(attempt, OverviewJson.Default.PurgeStatus, isRead: true);
    }
}
