using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>The methods of <see cref="IBucketAdmin"/>. The numbers are on the wire.</summary>
internal enum BucketVerb
{
    List = 1,
    Get = 2,

    /// <summary>Replaces or removes all settings.</summary>
    Configure = 3,
    Empty = 4,

    /// <summary>Changes the settings that the request names.</summary>
    Change = 5,
}

/// <summary>Calls <see cref="IBucketAdmin"/>. Answered by <see cref="KvBucketResponse"/>.</summary>
internal sealed record KvBucketRequest(BucketVerb Verb, string Bucket = "") : IKvMessage
{
    public BucketSettings? Settings { get; init; }

    public RequestOptions Options { get; init; } = RequestOptions.Default;
}

/// <summary>The described buckets, the receipt of a change, or an error.</summary>
internal sealed record KvBucketResponse(IReadOnlyList<BucketInfo> Buckets, BucketReceipt? Receipt = null, KvError? Error = null)
    : IKvMessage
{
    public static KvBucketResponse Failed(KvError error) => new([], Error: error);
}

/// <summary>Calls <see cref="IKeyLister.CountNextKeysAsync"/>. Answered by <see cref="KvCountResponse"/>.</summary>
internal sealed record KvCountKeys(KeyQuery Query) : IKvMessage;

/// <summary>A count or an error.</summary>
internal sealed record KvCountResponse(KeyCount? Count, KvError? Error = null) : IKvMessage;
