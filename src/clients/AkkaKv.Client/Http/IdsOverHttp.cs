using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Ids from the next endpoint in turn. Requests are retried like reads, because lost ids are never issued again.</summary>
internal sealed class IdsOverHttp(RequestSender sender, TimeSpan attemptTimeout) : IIdService
{
    private static readonly HttpStatusCode[] Ok = [HttpStatusCode.OK];

    public async ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count = 1, CancellationToken cancellationToken = default)
    {
        if (count is < 1 or > IIdService.CountMax)
            return RequestErrors.IdCount(count);
        string target = string.Create(CultureInfo.InvariantCulture, $"/ids/{EnumText.Of(scheme)}?count={count}");
        return await SendAsync(Get(target), ResponseJson.Default.IdBatch, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken = default)
    {
        string target = string.Create(CultureInfo.InvariantCulture, $"/ids/snowflake/{id}");
        return await SendAsync(Get(target), ResponseJson.Default.SnowflakeInfo, cancellationToken).ConfigureAwait(false);
    }

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        SendAsync(Post("lease", holder, "nowMillis", nowMillis), ResponseJson.Default.ClientLease, cancellationToken);

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        SendAsync(Post("release", holder, "lastMillis", lastMillis), ResponseJson.Default.ClientRelease, cancellationToken);

    private CallShape Get(string target) => new(HttpMethod.Get, target, IsRead: true, Ok, attemptTimeout);

    private CallShape Post(string action, Guid holder, string field, long millis)
    {
        string json = string.Create(CultureInfo.InvariantCulture, $$"""{"holder":"{{holder}}","{{field}}":{{millis}}}""");
        return new CallShape(HttpMethod.Post, $"/ids/workers/{action}", IsRead: true, Ok, attemptTimeout)
        {
            Body = Encoding.UTF8.GetBytes(json),
            ContentType = "application/json",
        };
    }

    private async ValueTask<KvResult<T>> SendAsync<T>(CallShape shape, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class => AnswerReader.Read(await sender.SendAsync(shape, cancellation).ConfigureAwait(false), body => body.Whole(type));
}
