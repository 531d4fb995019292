using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client.Http;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

// The reads of one key.
public sealed partial class AkkaKvClient
{
    private static readonly HttpStatusCode[] ReadAnswers = [HttpStatusCode.OK, HttpStatusCode.MultipleChoices, HttpStatusCode.NotFound];

    /// <inheritdoc/>
    /// <remarks>A large structured value is read in pages of one version, and each page has its own deadline.</remarks>
    public async ValueTask<KvResult<EntrySnapshot>> GetAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        if (!key.CanExist)
            return EntrySnapshot.Miss(options); // The name may not fit a URL.
        if (options?.Part is { } part)
            return PartErrors.RefusalOf(part) ?? await GetPageAsync(key, part, options, cancellationToken).ConfigureAwait(false);
        KvResult<EntrySnapshot> read = await _gets.SendAsync(key, key, options, cancellationToken).ConfigureAwait(false);
        if (read.Error is not { Code: KvErrorCode.CollectionTooLarge })
            return read;
        return options is { WithoutValues: true }
            ? await GetPageAsync(key, new PartQuery { Limit = 0 }, options, cancellationToken).ConfigureAwait(false)
            : await PartReads.AssembleAsync(this, key, "", options, _options.ResponseBytesMax, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a key without its values: its context and the number of siblings.</summary>
    public async ValueTask<KvResult<EntrySummary>> HeadAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        var shape = ReadShape(HttpMethod.Head, key, options);
        return AnswerReader.Read(await _sender.SendAsync(shape, cancellationToken).ConfigureAwait(false), KvReader.Head);
    }

    /// <summary>A read that leaves <see cref="KvErrorCode.CollectionTooLarge"/> to its caller.</summary>
    internal ValueTask<KvResult<EntrySnapshot>> GetUnpagedAsync(EntryKey key, RequestOptions? options, CancellationToken cancellation) =>
        _gets.SendAsync(key, key, options, cancellation);

    private async Task<KvResult<EntrySnapshot>> GetPageAsync(
        EntryKey key, PartQuery part, RequestOptions options, CancellationToken cancellation)
    {
        CallShape shape = ReadShape(HttpMethod.Get, key, options, RequestPath.ParametersOf(part, !options.WithoutValues));
        return AnswerReader.Read(await _sender.SendAsync(shape, cancellation).ConfigureAwait(false), KvReader.Page);
    }

    private CallShape ReadShape(HttpMethod method, EntryKey key, RequestOptions? options, params ReadOnlySpan<string?> more) => new(
        method, RequestPath.Of(key, "", options ?? RequestOptions.Default, more), IsRead: true, ReadAnswers, AttemptTimeout(options))
    {
        Accept = method == HttpMethod.Get ? "application/json, */*;q=0.1" : null,
        RefusesStream = method == HttpMethod.Get,
        KeyHash = KeyRouting.HashOf(key),
        RequiredHeader = KvHeaders.Siblings,
    };
}
