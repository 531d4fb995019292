namespace AkkaKv.Api;

/// <summary>A failed call. Its subclass says what a program can do about it; see docs/using/client.md.</summary>
/// <remarks>Typed buckets throw it, and so does <see cref="KvResult{T}.Value"/>.</remarks>
public class AkkaKvException(KvError error, Exception? innerException = null) : Exception(error?.Detail, innerException)
{
    /// <summary>The error of the failed call.</summary>
    public KvError Error { get; } = error ?? throw new ArgumentNullException(nameof(error));

    /// <summary>The subclass for an error. An unknown outcome takes precedence over the code.</summary>
    public static AkkaKvException From(KvError error) => error switch
    {
        null => throw new ArgumentNullException(nameof(error)),
        { Outcome: KvOutcome.Indeterminate } => new AkkaKvIndeterminateException(error),
        { IsAccessDenied: true } => new AkkaKvAccessException(error),
        { Code: KvErrorCode.PreconditionFailed or KvErrorCode.TooManySiblings or KvErrorCode.UpdateFailed } =>
            new AkkaKvConflictException(error),
        _ when error.Retryable || IsFaultOfCluster(error.Code) => new AkkaKvUnavailableException(error),
        _ => new AkkaKvRequestException(error),
    };

    private static bool IsFaultOfCluster(KvErrorCode code) => code is KvErrorCode.NotEnoughReplicas or KvErrorCode.QuorumNotReached
        or KvErrorCode.StoreReadOnly or KvErrorCode.Busy or KvErrorCode.NotReady or KvErrorCode.DataCorrupt
        or KvErrorCode.IdsUnavailable or KvErrorCode.InsufficientStorage;
}

/// <summary>The cluster cannot serve the call now. Nothing was written.</summary>
public sealed class AkkaKvUnavailableException(KvError error) : AkkaKvException(error);

/// <summary>The write may have taken effect, or may do so later. Repeat it only if it may run twice.</summary>
public sealed class AkkaKvIndeterminateException(KvError error) : AkkaKvException(error);

/// <summary>The key has concurrent values, or another value than the call expects. Nothing was written.</summary>
public sealed class AkkaKvConflictException(KvError error) : AkkaKvException(error);

/// <summary>The credentials are invalid, or the user lacks a permission. Nothing was written.</summary>
public sealed class AkkaKvAccessException(KvError error) : AkkaKvException(error);

/// <summary>The request is invalid or exceeds a limit. Nothing was written, and a retry fails again.</summary>
public sealed class AkkaKvRequestException(KvError error) : AkkaKvException(error);

/// <summary>A value does not fit the bucket's type or would not read back, or a stored key is not text. Nothing was written.</summary>
public sealed class AkkaKvFormatException(KvError error, Exception? innerException = null) : AkkaKvException(error, innerException);

/// <summary>Some writes of a batch have failed. All others have succeeded.</summary>
public sealed class AkkaKvBatchException(KvError error, IReadOnlyDictionary<string, KvError> errors) : AkkaKvException(error)
{
    /// <summary>The keys that have failed or were not sent, each with its own outcome.</summary>
    public IReadOnlyDictionary<string, KvError> Errors { get; } = errors;
}
