using AkkaKv.Api;

namespace AkkaKv.Commands.Protocol;

/// <summary>An error reply. Its first word is its kind. Where Redis has the same error, the text is that of Redis.</summary>
internal sealed class RedisException(string message) : Exception(message)
{
    public static RedisException Syntax => new("ERR syntax error");

    public static RedisException NotInteger => new("ERR value is not an integer or out of range");

    public static RedisException WrongType => new("WRONGTYPE Operation against a key holding the wrong kind of value");

    public static RedisException OtherRelease =>
        Refused("the node that runs the commands of this key does not know this one. Run the same release on all nodes.");

    public static RedisException NoPrimary =>
        new("LOADING This node is starting or stopping, and reaches no other one that serves these clients.");

    /// <summary>The command has changed nothing. It runs again, in a transaction that does not share its commit.</summary>
    public static RedisException NeedsPieces => Of(TransactionErrors.NeedsPieces);

    /// <summary>Ends a script that runs as one operation. Its client never sees this error.</summary>
    public static RedisException NeedsTransaction => Refused("the script needs a transaction");

    /// <summary>The error with which the store has refused a request without any effect; null for all other errors.</summary>
    public KvError? Refusal { get; private init; }

    /// <summary>Redis would have run the command. Programs rely on that, so the whole transaction or script is aborted.</summary>
    public bool EndsTransaction { get; private init; }

    /// <summary>The request may have had its effect.</summary>
    public bool IsIndeterminate { get; init; }

    /// <summary>It is <see cref="NeedsPieces"/>.</summary>
    public bool AsksForPieces { get; private init; }

    public Reply Reply => Reply.Error(Message);

    public static RedisException Arity(string command) => new($"ERR wrong number of arguments for '{command}' command");

    public static RedisException Subcommand(Request request) =>
        new($"ERR unknown subcommand '{request.Shown(1)}' of '{request.Name}', or wrong number of arguments. "
            + "See docs/using/redis.md of AkkaKv.");

    /// <summary>The error for a limit or a gap that Redis does not have.</summary>
    public static RedisException Refused(string reason) => new($"ERR {reason}") { EndsTransaction = true };

    public static RedisException TooMuchWork(string reason) => Refused(reason);

    public static RedisException CommandTooLarge(long bytesMax, int valueBytesMax) =>
        Refused($"a command must have at most {bytesMax} bytes, and a value {valueBytesMax} (Limits:ValueBytesMax)");

    public static RedisException TooManyArguments(long partsMax) =>
        TooMuchWork($"a write may have {partsMax} arguments, so nothing was changed. Send several.");

    public static RedisException ReplyTooLarge(long bytesMax) =>
        TooMuchWork($"the reply would exceed {bytesMax} bytes, so nothing was changed. Request less.");

    /// <summary>True for the reply of <see cref="ReplyTooLarge"/>, and for that of <see cref="KvErrorCode.CollectionTooLarge"/>.</summary>
    public static bool IsAboutSize(Reply reply) => reply.Start.StartsWith("-ERR the reply would exceed "u8);

    /// <summary>True for the reply of <see cref="NeedsPieces"/>.</summary>
    public static bool IsAboutPieces(Reply reply) => reply.IsError && reply.Text == NeedsPieces.Message;

    public static RedisException Protocol(string fault) => new($"ERR Protocol error: {fault}");

    public static RedisException Of(KvError error) => new($"{KindOf(error)} {error.Detail}")
    {
        Refusal = error.Outcome == KvOutcome.Indeterminate ? null : error,
        EndsTransaction = true,
        IsIndeterminate = error.Outcome == KvOutcome.Indeterminate,
        AsksForPieces = error.Cause == KvErrorCause.NeedsPieces,
    };

    /// <summary>The error in a reply. A reply is only the bytes for the client, also between nodes, so its text gives the cause.</summary>
    public static RedisException Of(Reply error) => new(error.Text)
    {
        IsIndeterminate = error.Bytes.Span.StartsWith("-INDETERMINATE "u8),
        AsksForPieces = IsAboutPieces(error),
    };

    /// <summary>The failure of the transaction that this error ends. <see cref="Of(KvError)"/> gives its text back.</summary>
    public KvError AsAbort() => AsksForPieces
        ? TransactionErrors.NeedsPieces
        : new(KvErrorCode.ValueTooLarge, Message[(Message.IndexOf(' ', StringComparison.Ordinal) + 1)..]);

    /// <summary>The value of a call to the node.</summary>
    /// <exception cref="RedisException">The call has failed.</exception>
    public static T Unless<T>(KvResult<T> result)
        where T : class => result.ValueOrDefault ?? throw Of(result.Error!);

    private static string KindOf(KvError error) => error switch
    {
        { Outcome: KvOutcome.Indeterminate } => "INDETERMINATE",
        { Code: KvErrorCode.CollectionTooLarge } => "ERR the reply would exceed its limit.",
        { Code: KvErrorCode.Busy } => "BUSY",
        { Code: KvErrorCode.NotReady } => "LOADING",
        { Code: KvErrorCode.InsufficientStorage } => "OOM",
        { Retryable: true } or { Code: KvErrorCode.UpdateFailed } => "TRYAGAIN",
        _ => "ERR",
    };
}
