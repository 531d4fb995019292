using System.Net;
using System.Text;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <inheritdoc/>
internal sealed class BucketsOverHttp(RequestSender sender, TimeProvider time, Func<string, KvError?> pathErrorOf) : IBucketAdmin
{
    // A node polls the members before and after their decision.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    // A node may have to delete the keys one by one.
    private static readonly TimeSpan EmptyingTimeout = TimeSpan.FromMinutes(10);

    private static OverviewJson Json => OverviewJson.Default;

    public async ValueTask<KvResult<IReadOnlyList<BucketInfo>>> ListAsync(CancellationToken cancellationToken) =>
        (await SendAsync(Read("/buckets"), Json.BucketList, cancellationToken).ConfigureAwait(false))
        .TryGetValue(out BucketList? list, out KvError? error) ? KvResult<IReadOnlyList<BucketInfo>>.Success(list.Buckets) : error;

    public ValueTask<KvResult<BucketInfo>> GetAsync(string bucket, CancellationToken cancellationToken) =>
        pathErrorOf(bucket) is { } error ? new(error) : SendAsync(Read(PathOf(bucket)), Json.BucketInfo, cancellationToken);

    public ValueTask<KvResult<BucketReceipt>> ConfigureAsync(string bucket, BucketSettings? settings, CancellationToken cancellationToken)
    {
        CallShape remove = Delete($"{PathOf(bucket)}/settings", CallTimeout) with { RepeatIndeterminate = true };
        CallShape shape = settings is null ? remove : remove with
        {
            Method = settings.IsWhole ? HttpMethod.Put : HttpMethod.Patch,
            Body = Encoding.UTF8.GetBytes(settings.ToJson(Json.BucketSettings)),
            ContentType = "application/json",
        };
        return pathErrorOf(bucket) is { } error ? new(error) : SendAsync(shape, Json.BucketReceipt, cancellationToken);
    }

    // It is not repeated after an unknown outcome, because the first attempt could still take effect after the second has returned.
    public ValueTask<KvResult<BucketReceipt>> EmptyAsync(string bucket, RequestOptions? options, CancellationToken cancellationToken)
    {
        string target = $"{PathOf(bucket)}/keys{RequestPath.QueryOf(options ?? RequestOptions.Default)}";
        CallShape shape = Delete(target, EmptyingTimeout) with { IsLongPoll = true };
        return pathErrorOf(bucket) is { } error ? new(error) : SendAsync(shape, Json.BucketReceipt, cancellationToken);
    }

    private static string PathOf(string bucket) => $"/buckets/{Uri.EscapeDataString(bucket)}";

    private static CallShape Read(string path) => new(HttpMethod.Get, path, IsRead: true, [HttpStatusCode.OK], CallTimeout);

    private static CallShape Delete(string target, TimeSpan timeout) =>
        new(HttpMethod.Delete, target, IsRead: false, [HttpStatusCode.OK], timeout) { Body = ReadOnlyMemory<byte>.Empty };

    private async ValueTask<KvResult<T>> SendAsync<T>(CallShape shape, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class => AnswerReader.Read(
        await sender.SendAsync(shape, new Deadline(shape.AttemptTimeout, time), cancellation).ConfigureAwait(false), type, shape.IsRead);
}
