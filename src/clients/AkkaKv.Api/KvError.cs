using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The kinds of failure. <see cref="KvError.Slug"/> is the public text of each.</summary>
public enum KvErrorCode
{
    /// <summary>The bucket's name is empty, too long, or has a character that is not allowed.</summary>
    InvalidBucket,

    /// <summary>The key is empty or too long.</summary>
    InvalidKey,

    /// <summary>The value is larger than the cluster allows.</summary>
    ValueTooLarge,

    /// <summary>The content type is too long or has control characters, or the expiry is in the past.</summary>
    InvalidMetadata,

    /// <summary>N, R and W do not match each other or the cluster.</summary>
    InvalidQuorum,

    /// <summary>The timeout is zero, negative or too long.</summary>
    InvalidTimeout,

    /// <summary>The context was not issued by this cluster for this key.</summary>
    InvalidContext,

    /// <summary>The key holds more concurrent values than allowed. Read it and write it with the context of that read.</summary>
    TooManySiblings,

    /// <summary>Fewer replicas than needed are reachable; nothing was sent.</summary>
    NotEnoughReplicas,

    /// <summary>Too few replicas answered in time.</summary>
    QuorumNotReached,

    /// <summary>The node's store takes no writes: its disk failed.</summary>
    StoreReadOnly,

    /// <summary>A limit on concurrent work was reached. Retry after a moment.</summary>
    Busy,

    /// <summary>The node is starting or stopping.</summary>
    NotReady,

    /// <summary>A replica has a damaged record of the key, and no other replica could answer.</summary>
    DataCorrupt,

    /// <summary>The node cannot make ids: the clock, the worker number or the store does not allow it, or ids are not configured.</summary>
    IdsUnavailable,

    /// <summary>The count is out of its range.</summary>
    InvalidCount,

    /// <summary>The version vector of the key has reached its limit of writers.</summary>
    [JsonStringEnumMemberName("too-many-actors")]
    TooManyWriters,

    /// <summary>The cluster refused a change of its members.</summary>
    ChangeRefused,

    /// <summary>There is no plan: nothing is staged, or the staged changes do not fit each other.</summary>
    NoPlan,

    /// <summary>The key holds more bytes than <see cref="RequestOptions.ObjectBytesMax"/> allows the read to load.</summary>
    ObjectTooLarge,

    /// <summary>The disks or the memory of the key's owners are nearly full. Reads and deletes still work.</summary>
    InsufficientStorage,

    /// <summary>The node has no such checkpoint, or it cannot make one.</summary>
    NoCheckpoint,

    /// <summary>The read before a conditional write has found other values than expected. See <see cref="KvError.Tags"/>.</summary>
    PreconditionFailed,

    /// <summary>An update, a structured value or a request to a strong bucket is malformed.</summary>
    InvalidUpdate,

    /// <summary>The key's value does not fit the operation: a path is missing, a test failed, or the value has another type.</summary>
    UpdateFailed,

    /// <summary>The credentials are missing, wrong, expired or revoked.</summary>
    Unauthenticated,

    /// <summary>The user lacks a permission.</summary>
    Forbidden,

    /// <summary>The structured value is too large for one response. Read a part of it, or stream it.</summary>
    CollectionTooLarge,
}

/// <summary>Whether a failed request may have had an effect.</summary>
[JsonConverter(typeof(EnumTextConverter<KvOutcome>))]
public enum KvOutcome
{
    /// <summary>Nothing was sent or stored: the write will never appear.</summary>
    NotAttempted = 0,

    /// <summary>
    /// Something was sent or stored: the write may appear. Reads change nothing and are always <see cref="NotAttempted"/>.
    /// </summary>
    Indeterminate = 1,
}

/// <summary>Tells apart failures that share a code, where a node or a tool must treat them differently.</summary>
/// <remarks>The names are a part of the protocols. The previous release matches the errors' sentences, so keep those too.</remarks>
internal enum KvErrorCause : byte
{
    Other,

    /// <summary>The transaction must run again, and go through its collections in pieces.</summary>
    NeedsPieces,

    /// <summary>The value of a put would have expired already.</summary>
    Expired,
}

/// <summary>A failed call.</summary>
/// <param name="Code">The kind of failure.</param>
/// <param name="Detail">A text for people: what happened, its effect, and what to do.</param>
/// <param name="Outcome">Whether the request may have had an effect.</param>
/// <param name="Retryable">True when the same request may succeed a moment later.</param>
/// <param name="Needed">Replies needed, where a quorum failed.</param>
/// <param name="Got">Replies received, where a quorum failed.</param>
/// <param name="Nodes">The nodes concerned: for a failed quorum, those that did not answer.</param>
public sealed record KvError(
    KvErrorCode Code,
    string Detail,
    KvOutcome Outcome = KvOutcome.NotAttempted,
    bool Retryable = false,
    int? Needed = null,
    int? Got = null,
    IReadOnlyList<string>? Nodes = null)
{
    /// <summary>The size of the object, where it was too large to be read; else 0.</summary>
    public long ObjectBytes { get; init; }

    /// <summary>The tags of the key's values, where a precondition failed; else null.</summary>
    public IReadOnlyList<string>? Tags { get; init; }

    /// <summary>The permanent name of the code: <c>quorum-not-reached</c>. It is part of public URLs.</summary>
    public string Slug => EnumText.Of(Code);

    /// <summary>The client's endpoint does not know the route. Such an error has the code of an invalid request.</summary>
    internal bool LacksRoute { get; init; }

    internal KvErrorCause Cause { get; init; }

    /// <summary>The <see cref="Cause"/> as the protocols carry it; null for none. An unknown name is no cause.</summary>
    internal string? CauseName
    {
        get => Cause == KvErrorCause.Other ? null : EnumText.Of(Cause);
        init => Cause = EnumText.TryParse(value, out KvErrorCause known) ? known : KvErrorCause.Other;
    }

    /// <summary>True when only other credentials or grants can help.</summary>
    internal bool IsAccessDenied => Code is KvErrorCode.Unauthenticated or KvErrorCode.Forbidden;
}
