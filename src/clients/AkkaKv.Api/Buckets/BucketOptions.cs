using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api.Buckets;

/// <summary>How a program reads and writes the values of a bucket. The cluster stores none of this.</summary>
public sealed record BucketOptions<T>
{
    /// <summary>Default: strings as UTF-8, bytes as they are, and other types as JSON of their public properties and fields.</summary>
    public IValueSerializer<T>? Serializer { get; init; }

    /// <summary>Merges concurrent values. Default: none, so reading the value of a key with different siblings throws.</summary>
    /// <remarks>Without one, or with <see cref="ConflictResolver.LastWriteWins{T}"/>, writes are ordered.</remarks>
    public IConflictResolver<T>? Resolver { get; init; }

    /// <summary>The time after its last write at which a value expires; more than zero. Default: the bucket's lifetime, if any.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>An update replaces the whole stored value, also the JSON members that the type lacks. Default: it keeps those.</summary>
    public bool DropsUnknownMembers { get; init; }

    /// <summary>The quorums and the timeout of reads and writes. Default: those of the cluster. The bucket chooses the order.</summary>
    public RequestOptions? Requests { get; init; }

    /// <summary>The most attempts of a write that conflicts with others. The pauses between 50 attempts take about ten seconds.</summary>
    public int AttemptsMax { get; init; } = 50;
}

/// <summary>Opens typed buckets. This sends nothing: a bucket exists when it is used.</summary>
public static class TypedBuckets
{
    /// <summary>A bucket of strings, of bytes, or of objects.</summary>
    /// <exception cref="ArgumentException">The name is empty, or an option is out of range.</exception>
    public static IBucket<T> Bucket<T>(this IAkkaKvClient client, string name, BucketOptions<T>? options = null)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(name);
        options ??= new BucketOptions<T>();
        if (options.AttemptsMax < 1)
            throw new ArgumentException($"AttemptsMax must be at least 1; found {options.AttemptsMax}.", nameof(options));
        if (options.TimeToLive <= TimeSpan.Zero)
            throw new ArgumentException($"TimeToLive must be more than zero; found {options.TimeToLive}.", nameof(options));
        return new TypedBucket<T>(client, name, options);
    }

    /// <summary>A bucket of JSON with generated metadata: <c>client.Bucket("carts", ShopJson.Default.Cart)</c>.</summary>
    public static IBucket<T> Bucket<T>(
        this IAkkaKvClient client, string name, JsonTypeInfo<T> type, IConflictResolver<T>? resolver = null) =>
        client.Bucket(name, new BucketOptions<T> { Serializer = ValueSerializer.Json(type), Resolver = resolver });
}
