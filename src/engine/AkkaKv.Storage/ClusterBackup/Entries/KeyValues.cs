using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Pages;

namespace AkkaKv.Backup.Entries;

/// <summary>A key and the concurrent values that it is to have.</summary>
internal sealed record KeyValues(EntryKey Key, IReadOnlyList<PutRequest> Values)
{
    // As a time of writing, it counts as the cluster's present time.
    private static readonly DateTimeOffset Future = DateTimeOffset.UnixEpoch.AddYears(1000);

    /// <summary>A strong key is to refuse writes with a lower token; 0 for none. It may be a key without values.</summary>
    public long FencingToken { get; init; }

    /// <summary>The <see cref="ValuePieces"/> of its structured value; null for none. They must be read before the next entry.</summary>
    public IAsyncEnumerable<ReadOnlyMemory<byte>>? Pieces { get; init; }

    /// <summary>The value of which the pieces are made; null when they come from a stream.</summary>
    public ValueSnapshot? Large { get; private init; }

    /// <summary>The pieces can be read more than once.</summary>
    public bool RepeatsPieces => Large is not null;

    /// <summary>Why the backup's values of the key cannot be read; null when they can.</summary>
    public string? Damage { get; init; }

    public bool IsAbsent => Values.Count == 0 && Damage is null;

    /// <summary>With pieces, it is only an outline.</summary>
    public PutRequest? Structure => Values.FirstOrDefault(static value => value.ContentType == ContentTypes.Structured);

    /// <summary>The write of one of its values, which replaces what the context covers.</summary>
    /// <remarks>A node knows a copy by its time of writing, so a structured value always names one.</remarks>
    public PutRequest PutOf(PutRequest value, CausalContext? context) => value with
    {
        Context = context,
        LastWriteWins = false,
        HasStoredExpiry = true,
        WrittenAt = value.WrittenAt ?? (value.ContentType == ContentTypes.Structured && !StrongNames.IsStrong(Key.Bucket) ? Future : null),
    };

    /// <summary>The same entry without the values that have expired.</summary>
    public KeyValues LiveAt(DateTimeOffset now)
    {
        if (!Values.Any(HasExpired))
            return this;
        KeyValues live = this with { Values = [.. Values.Where(value => !HasExpired(value))] };
        return live.Structure is null ? live with { Pieces = null, Large = null } : live;

        bool HasExpired(PutRequest value) => value.ExpiresAt <= now || (Pieces is null && value.ContentType == ContentTypes.Structured
            && CopiedSets.HasExpired(value.Value, Key.Bucket, now.ToUnixTimeMilliseconds()));
    }

    /// <summary>The same entry with a time of writing for each value. A bucket gives its default lifetime only to others.</summary>
    public KeyValues AsCopy() => this with
    {
        Values = [.. Values.Select(static one => one is { WrittenAt: null, ContentType: not ContentTypes.Update }
            ? one with { WrittenAt = Future }
            : one)],
    };

    /// <summary>The same entry, with the outline and the pieces of a value in the place of its structured one.</summary>
    public KeyValues With(ValueSnapshot local)
    {
        // Its pages are in memory or in a backup, so they are read synchronously.
        ReadOnlyMemory<byte> outline = ValuePieces.OutlineAsync(local, CancellationToken.None).AsTask().GetAwaiter().GetResult();
        return this with
        {
            Values = [.. Values.Select(value => ReferenceEquals(value, Structure) ? value with { Value = outline } : value)],
            Pieces = ValuePieces.UpdatesAsync(local, CancellationToken.None),
            Large = local,
        };
    }

    /// <summary>Divides a whole structured value into pieces; null for any other entry, and for a small or invalid value.</summary>
    public KeyValues? InPieces() => Pieces is null && Structure is { } whole && CopiedSets.Parse(whole.Value).ValueOrDefault is { } set
        && CopiedSets.StructureOf(set)?.ReadPart is { } read
            ? With(ValueSnapshot.Of(read))
            : null;
}
