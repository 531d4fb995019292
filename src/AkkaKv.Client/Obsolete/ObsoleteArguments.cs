#pragma warning disable CS1591 // The attributes name the documented replacements.
using AkkaKv.Api;

namespace AkkaKv.Client;

/// <summary>The compiler takes these only for a call that names the argument <c>cancellation</c>.</summary>
public static class ObsoleteArguments
{
    private const string Rename = "Name the argument cancellationToken.";

    [Obsolete(Rename)]
    public static ValueTask<KvResult<EntrySnapshot>> GetAsync(
        this AkkaKvClient client, EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        client.GetAsync(key, options, cancellation);

    [Obsolete(Rename)]
    public static ValueTask<KvResult<EntrySummary>> HeadAsync(
        this AkkaKvClient client, EntryKey key, RequestOptions options, CancellationToken cancellation) =>
        client.HeadAsync(key, options, cancellation);

    [Obsolete(Rename)]
    public static ValueTask<KvResult<WriteReceipt>> PutAsync(
        this AkkaKvClient client, EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation) =>
        client.PutAsync(key, put, options, cancellation);

    [Obsolete(Rename)]
    public static ValueTask<KvResult<WriteReceipt>> ReplaceAsync(
        this AkkaKvClient client, EntryKey key, PutRequest put, RequestOptions options, CancellationToken cancellation) =>
        client.ReplaceAsync(key, put, options, cancellation);

    [Obsolete(Rename)]
    public static ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        this AkkaKvClient client, EntryKey key, CausalContext? context, RequestOptions options, CancellationToken cancellation) =>
        client.DeleteAsync(key, context, options, cancellation);
}
