using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json;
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
        return AnswerReader.ReadJson(await SendAsync(target, cancellationToken).ConfigureAwait(false), Ids);
    }

    public async ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken = default)
    {
        string target = string.Create(CultureInfo.InvariantCulture, $"/ids/snowflake/{id}");
        return AnswerReader.ReadJson(await SendAsync(target, cancellationToken).ConfigureAwait(false), Decoded);
    }

    public async ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        AnswerReader.ReadJson(await PostAsync("lease", holder, "nowMillis", nowMillis, cancellationToken).ConfigureAwait(false), Lease);

    public async ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        AnswerReader.ReadJson(
            await PostAsync("release", holder, "lastMillis", lastMillis, cancellationToken).ConfigureAwait(false), Release);

    private Task<Attempt> PostAsync(string action, Guid holder, string field, long millis, CancellationToken cancellationToken)
    {
        string json = string.Create(CultureInfo.InvariantCulture, $$"""{"holder":"{{holder}}","{{field}}":{{millis}}}""");
        var shape = new CallShape(HttpMethod.Post, $"/ids/workers/{action}", IsRead: true, Ok, attemptTimeout)
        {
            Body = Encoding.UTF8.GetBytes(json),
            ContentType = "application/json",
        };
        return sender.SendAsync(shape, cancellationToken);
    }

    private Task<Attempt> SendAsync(string target, CancellationToken cancellationToken) =>
        sender.SendAsync(new CallShape(HttpMethod.Get, target, IsRead: true, Ok, attemptTimeout), cancellationToken);

    private static IdBatch Ids(JsonElement root)
    {
        string? warning = root.TryGetProperty("warning", out var text) ? text.GetString() : null;
        return new IdBatch(
            [.. root.GetProperty("ids").EnumerateArray().Select(id => id.GetString() ?? throw new FormatException("an id is text"))],
            warning);
    }

    private static ClientLease Lease(JsonElement root)
    {
        var layout = root.GetProperty("layout");
        return new ClientLease(
            root.GetProperty("worker").GetInt32(),
            root.GetProperty("fromMillis").GetInt64(),
            root.GetProperty("untilMillis").GetInt64(),
            root.GetProperty("renewAfterMillis").GetInt32(),
            new IdLayoutInfo(
                layout.GetProperty("epochMillis").GetInt64(),
                layout.GetProperty("timeBits").GetInt32(),
                layout.GetProperty("datacenterBits").GetInt32(),
                layout.GetProperty("machineBits").GetInt32(),
                layout.GetProperty("sequenceBits").GetInt32(),
                layout.GetProperty("sequenceStart").GetInt32()));
    }

    private static ClientRelease Release(JsonElement root) => new(root.GetProperty("released").GetBoolean());

    private static SnowflakeInfo Decoded(JsonElement root) => new(
        long.Parse(root.GetProperty("id").GetString() ?? "", CultureInfo.InvariantCulture),
        root.GetProperty("time").GetDateTimeOffset(),
        root.GetProperty("datacenter").GetInt32(),
        root.GetProperty("machine").GetInt32(),
        root.GetProperty("sequence").GetInt32());
}
