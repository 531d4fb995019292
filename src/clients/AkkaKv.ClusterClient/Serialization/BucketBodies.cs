using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using Google.Protobuf;
using static AkkaKv.ClusterClient.Serialization.Parts;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>Writes and reads the messages about whole buckets.</summary>
internal static class BucketBodies
{
    public static V1.BucketRequest Of(KvBucketRequest request) => new()
    {
        Verb = (int)request.Verb,
        Bucket = request.Bucket,
        Settings = JsonOf(request.Settings),
        Options = Protos.UnlessDefault(request.Options),
    };

    public static V1.BucketResponse Of(KvBucketResponse response) => new()
    {
        Error = response.Error is { } error ? Protos.Of(error) : null,
        Buckets = JsonOf(response.Buckets, BucketJson.Default.IReadOnlyListBucketInfo),
        Receipt = JsonOf(response.Receipt, BucketJson.Default.BucketReceipt),
    };

    public static V1.CountResponse Of(KvCountResponse response) => response.Count switch
    {
        null => new() { Error = Protos.Of(response.Error!) },
        { NextCursor: { } next } count => new() { Counted = count.Counted, Estimate = count.Estimate, NextCursor = next },
        var count => new() { Counted = count.Counted, Estimate = count.Estimate },
    };

    // Null for a verb or a setting of a newer release. A setting that this release would ignore is lost when it is written again.
    public static KvBucketRequest? Read(V1.BucketRequest request)
    {
        BucketSettings? settings = ValueOf(request.Settings, BucketJson.Default.BucketSettings);
        settings = (BucketVerb)request.Verb == BucketVerb.Change ? settings?.AsPatch(request.Settings.Span) : settings?.AsWhole();
        return Enum.IsDefined((BucketVerb)request.Verb) && JsonOf(settings) == request.Settings
            ? new((BucketVerb)request.Verb, request.Bucket) { Settings = settings, Options = FromProto(request.Options) }
            : null;
    }

    public static KvBucketResponse Read(V1.BucketResponse response) => new(
        ValueOf(response.Buckets, BucketJson.Default.IReadOnlyListBucketInfo) ?? [],
        ValueOf(response.Receipt, BucketJson.Default.BucketReceipt),
        FromProto(response.Error));

    public static KvCountResponse Read(V1.CountResponse count) => count.Error is null
        ? new(new KeyCount(count.Counted, count.Estimate, count.HasNextCursor ? count.NextCursor : null))
        : new(Count: null, FromProto(count.Error));

    private static ByteString JsonOf(BucketSettings? settings) =>
        ByteString.CopyFromUtf8(settings?.ToJson(BucketJson.Default.BucketSettings) ?? "");

    private static ByteString JsonOf<T>(T? value, JsonTypeInfo<T> type) =>
        value is null ? ByteString.Empty : UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, type));

    private static T? ValueOf<T>(ByteString json, JsonTypeInfo<T> type)
    {
        try
        {
            return json.IsEmpty ? default : JsonSerializer.Deserialize(json.Span, type);
        }
        catch (JsonException cause)
        {
            throw new SerializationException($"The JSON of a {typeof(T).Name} does not parse.", cause);
        }
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(BucketSettings))]
[JsonSerializable(typeof(IReadOnlyList<BucketInfo>))]
[JsonSerializable(typeof(BucketReceipt))]
internal sealed partial class BucketJson : JsonSerializerContext;
