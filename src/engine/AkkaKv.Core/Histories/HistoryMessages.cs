using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Histories;

/// <summary>Asks a member for the watched keys that its log names after a mark. Answered by <see cref="LogPartResponse"/>.</summary>
/// <param name="Revision">Of the sender's ring. A member with a newer one refuses, because the sender may miss members or a generation.
/// </param>
public sealed record LogPartRequest(WatchedKeys Keys, LogMark Mark, int KeysMax, long Revision, ulong Ticket, Address ReplyTo) : Message
{
    public const int KeysMaxMost = 2000;
}

/// <param name="Part">Null for a refusal.</param>
public sealed record LogPartResponse(ulong Ticket, LogPart? Part) : Message;

/// <summary>The keys of a watch, in all generations of their bucket.</summary>
public sealed record WatchedKeys(string Bucket, ReadOnlyMemory<byte> Prefix, bool IsExact)
{
    public static WatchedKeys Of(WatchQuery query) => new(query.Bucket ?? "", query.Prefix, query.IsExact);

    public bool Has(ReadOnlySpan<byte> name) => IsExact ? name.SequenceEqual(Prefix.Span) : name.StartsWith(Prefix.Span);

    /// <summary>Whether this is a whole strong tag, and the watch is of a prefix that may have keys in it.</summary>
    public bool MayHaveTag(ReadOnlySpan<byte> tag) => StrongNames.IsStrong(Bucket) && !IsExact && StrongNames.TagOf(tag).SequenceEqual(tag)
        && StrongNames.TagOf(Prefix.Span) is var own && (own.IsEmpty || own.SequenceEqual(tag));

    /// <summary>Whether the object with this stored key may hold a watched key.</summary>
    public bool MayBeIn(ReadOnlySpan<byte> stored)
    {
        if (!StoreKey.IsOfBucket(stored, Bucket))
            return false;
        ReadOnlySpan<byte> name = stored[(1 + stored[0])..];
        if (!StrongNames.IsStrong(Bucket))
            return Has(name);

        // A prefix without a whole tag may continue with any.
        return IsExact || !StrongNames.TagOf(Prefix.Span).IsEmpty
            ? name.SequenceEqual(StrongNames.RegisterOf(Prefix.Span))
            : Has(name) || !StrongNames.TagOf(name).IsEmpty;
    }
}

// ---- Within a node.

/// <summary>The committed state of one object, as the events that describe it.</summary>
/// <param name="Events">Null when the object cannot be read now.</param>
internal sealed record StateRead(ulong Ticket, IReadOnlyList<KeyEvent>? Events) : Message
{
    /// <summary>For a tag with further keys: the last name that the events cover.</summary>
    public ReadOnlyMemory<byte> Through { get; init; }

    /// <summary>For a tag that has named its changes: the watcher has it up to this version, once no further keys are left.</summary>
    public TagMark? Mark { get; init; }
}

/// <summary>A poll has sent its response.</summary>
/// <param name="Cursor">That of the response; null after an error.</param>
internal sealed record PollEnded(WatchRequest Poll, string? Cursor, WatchSession Session) : Message;
