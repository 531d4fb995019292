using System.Net;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client.Http;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

// Batches: those that a caller makes, and those that the client makes of concurrent calls.
public sealed partial class AkkaKvClient
{
    private const int CombinedValueBytesMax = 8 << 10;

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<KvResult<EntrySnapshot>>> GetManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        Batch.RefusalOf(keys, isWrite: false) is { } refusal
            ? Batch.Refused<EntrySnapshot>(keys.Count, refusal)
            : await BatchOf("get", options, keys.Select(key => options?.Part is null ? BatchEntries.Of(key, null) : null), KvReader.Get)
                .RunAsync(index => GetAsync(keys[index], options, cancellationToken), cancellationToken).ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> PutManyAsync(
        IReadOnlyList<BatchPut> puts, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        (Batch.RefusalOf(puts) ?? OrderErrors.RefusalOf(options)) is { } refusal
            ? Batch.Refused<WriteReceipt>(puts.Count, refusal)
            : await BatchOf("put", options, puts.Select(EntryOf), KvReader.Put)
                .RunAsync(index => PutAsync(puts[index].Key, puts[index].Put, options, cancellationToken), cancellationToken)
                .ConfigureAwait(false);

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<KvResult<WriteReceipt>>> DeleteManyAsync(
        IReadOnlyList<BatchDelete> deletes, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        (Batch.RefusalOf(deletes) ?? OrderErrors.RefusalOf(options)) is { } refusal
            ? Batch.Refused<WriteReceipt>(deletes.Count, refusal)
            : await BatchOf("delete", options, deletes.Select(delete => BatchEntries.Of(delete.Key, delete.Context)), KvReader.Put)
                .RunAsync(index => DeleteAsync(deletes[index].Key, deletes[index].Context, options, cancellationToken), cancellationToken)
                .ConfigureAwait(false);

    private KeyOperation<EntryKey, EntrySnapshot> GetOperation() => new(
        "get",
        (key, options) => ReadShape(HttpMethod.Get, key, options),
        KvReader.Get,
        BatchShape,
        static (key, _) => BatchEntries.Of(key, context: null),
        static result => KvReader.WithHttpType(KvReader.Get(result)));

    private KeyOperation<BatchPut, WriteReceipt> PutOperation() => new(
        "put",
        (call, options) =>
            PutShape(call.Key, call.Put, options, RepeatsUnknown(call.Key) && Update.MayRepeat(call.Put)).InOrder(call.Key, options.Order),
        KvReader.Put,
        BatchShape,
        (call, options) => Combines(options) && Combines(call.Put) ? EntryOf(call) : null,
        KvReader.Put);

    private KeyOperation<BatchPut, WriteReceipt> UpdateOperation() => PutOperation() with
    {
        Name = "update",
        RunsAtFirstOwner = true,
        BatchShapeOf = (_, options) => BatchShape("put", options),
    };

    private KeyOperation<BatchDelete, WriteReceipt> DeleteOperation() => new(
        "delete",
        (call, options) => DeleteShape(call.Key, call.Context, options),
        KvReader.Put,
        BatchShape,
        (call, options) => Combines(options) ? BatchEntries.Of(call.Key, call.Context) : null,
        static result => KvReader.Put(result) with { Tag = null });

    // A batch is never repeated. It also waits for its slowest key, which would give other writers time to break a condition.
    private bool Combines(RequestOptions write) => !_options.RetryIndeterminate && write.Order != WriteOrder.IfUnchanged;

    // A header loses the spaces around it, and copied values must all go to one node.
    private static bool Combines(PutRequest put) => put is { Value.Length: <= CombinedValueBytesMax, WrittenAt: null }
        && put.ContentType is not ("" or [' ', ..] or [.., ' ']) && put.ContentType != ContentTypes.Structured && Batch.Takes(put);

    private byte[]? EntryOf(BatchPut put) => BatchEntries.Of(put, _time.GetUtcNow(), Limits.ValueBytesMax);

    private BatchCall<T> BatchOf<T>(string operation, RequestOptions? options, IEnumerable<byte[]?> entries, Func<JsonElement, T> read)
        where T : class => new(_sender, _options, BatchShape(operation, options ?? RequestOptions.Default), [.. entries], read);

    private CallShape BatchShape(string operation, RequestOptions options)
    {
        (bool isRead, string target) = (operation == "get", $"/batch/{operation}{RequestPath.QueryOf(options)}");
        return new CallShape(HttpMethod.Post, target, isRead, [HttpStatusCode.OK], AttemptTimeout(options))
        {
            ContentType = "application/json",
            MayHedge = isRead,
            Order = isRead ? WriteOrder.Concurrent : options.Order,
        };
    }
}
