using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>The object after a client's write.</summary>
/// <param name="Siblings">Its plain values, with the write's own tombstone, and 1 for a structured value.</param>
/// <param name="Results">The JSON array with the results of an update; else empty.</param>
/// <param name="Refusal">Why the write changes nothing; null when it is accepted.</param>
public readonly record struct WriteEffect(SiblingSet Set, int Siblings, ReadOnlyMemory<byte> Results = default, KvError? Refusal = null);

/// <summary>A client's write that has a structured value or an update, or that meets a structured value. See ADR 55.</summary>
/// <param name="Context">What the client has seen.</param>
/// <param name="ReplacesAll">The write may remove all that the replica holds, not only what the context covers.</param>
/// <param name="Dot">New, as for <see cref="SiblingSet.Put"/>.</param>
/// <param name="NowMillis">The replica's wall clock, Unix milliseconds.</param>
public sealed record StructuredWrite(ValueContent Content, VersionVector Context, bool ReplacesAll, Dot Dot, long NowMillis)
{
    // 16 KiB by default, or some hundred ids.
    private const int ShareOfOldIds = 64;

    /// <summary>The clock is far ahead of every other member's: nothing counts as expired.</summary>
    public bool IsClockAhead { get; init; }

    /// <summary>Ids and resets of these times stay.</summary>
    internal RecentTimes Recent { get; init; }

    /// <summary>The size of a value without pages. The limits on the ids of updates are parts of it.</summary>
    public int UpdatedBytesMax { get; init; } = 1 << 20;

    /// <summary>The most that one write may add.</summary>
    public int WrittenBytesMax { get; init; } = 3 << 20;

    /// <summary>The lower limit of a write with more than <see cref="Draft.DenseEntries"/> entries.</summary>
    internal int DenseBytesMax { get; init; } = int.MaxValue;

    /// <summary>The path of the value's slot. The keys of a register share one tree.</summary>
    internal ReadOnlyMemory<byte> RootPath { get; init; }

    /// <summary>Above the positions of earlier writes with the same dot.</summary>
    internal ulong FirstPosition { get; init; }

    /// <summary>Takes the place of the dot in the positions of lists, and is as unique; null for none.</summary>
    internal Dot? PositionDot { get; init; }

    /// <summary>The key has no siblings, so an update cannot keep a plain value beside its own.</summary>
    internal bool HasOneValue { get; init; }

    /// <summary>The key is in one of the <see cref="RedisDatabases"/>.</summary>
    internal bool KeepsRedisTypes { get; init; }

    /// <summary>The changes of commands that have read all of the object. They take the place of an update's JSON.</summary>
    internal IReadOnlyList<Change>? Changes { get; init; }

    /// <summary>For a value that an update leaves without an expiry, in Unix milliseconds; 0 for none.</summary>
    internal long DefaultExpiryMillis { get; init; }

    /// <summary>False notes the id of an increment in <see cref="Part.UpdateIds"/>, as registers and older stored values do.</summary>
    internal bool IndexesIncrements { get; init; } = true;

    internal StructureSize SizeMax { get; init; } = StructureLimits.SizeMax;

    /// <summary>It must be small without <see cref="IndexesIncrements"/>: each read of a counter then goes through all its ids.</summary>
    internal int IdBytesMax { get; init; } = StructureLimits.IdBytesMax;

    /// <summary>True when a write needs this class instead of <see cref="SiblingSet.Put"/>.</summary>
    public static bool Concerns(SiblingSet held, ValueContent content) => held.HasPaths || ContentTypes.IsStructured(content.ContentType);

    /// <summary>Never throws for the client's bytes.</summary>
    public WriteEffect ApplyTo(SiblingSet held)
    {
        try
        {
            DotView root = RootPath.IsEmpty ? new DotView(held.Entries) : new DotView(held.Entries).Under(RootPath);
            var draft = new Draft(root, Dot, NowMillis, WrittenBytesMax) { IsClockAhead = IsClockAhead, NextPosition = FirstPosition };
            draft.ForgetsIds = ForgetsIds(draft.Summary);
            (draft.Recent, draft.DenseBytesMax) = (Recent, DenseBytesMax);
            (draft.PositionDot, draft.IndexesIncrements) = (PositionDot, IndexesIncrements);
            using JsonDocument? update = Changes is null && Content.ContentType == ContentTypes.Update ? Parse() : null;
            JsonElement operations = update is null ? default : BeginUpdate(draft, update.RootElement);
            Sweep.Run(draft);
            draft.BeginWrite();
            draft.Read = ReplacesAll ? null : Context;

            // Joining the context would also remove the bookkeeping that it covers and this replica has not received.
            if (!held.Seen.Covers(Context) && Concerns(held, Content) && !IsPlainBesideIds(held))
                throw new RefusedException(UpdateErrors.Behind());
            return Changes is not null ? RunChanges(held, draft, Changes)
                : update is not null ? RunUpdate(held, draft, operations)
                : Replace(held, draft);
        }
        catch (RefusedException refused)
        {
            return new WriteEffect(held, 0, Refusal: refused.Error);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException or ArgumentOutOfRangeException)
        {
            // The JSON library throws the last two for a lone surrogate, and for an exponent that it cannot compare.
            return new WriteEffect(held, 0, Refusal: UpdateErrors.Json(malformed));
        }
    }

    /// <summary>True when a change has enlarged entries past a limit.</summary>
    internal static bool IsFull(in RangeSummary after, in RangeSummary before, StructureSize max) =>
        after.LiveBytes > Math.Max(max.Bytes, before.LiveBytes) || after.Live > Math.Max(max.Entries, before.Live);

    // A plain value that was prolonged with an id must stay writable at any owner, as it is at one that lacks the id.
    private bool IsPlainBesideIds(SiblingSet held) => !ContentTypes.IsStructured(Content.ContentType) && RootPath.IsEmpty
        && new DotView(held.Entries)[Part.UpdateIds].Count == held.Entries.Count;

    private WriteEffect Replace(SiblingSet held, Draft draft)
    {
        VersionVector replaces = ReplacesAll ? held.Seen.Join(Context) : Context;
        bool isPlain = Content.ContentType != ContentTypes.Structured;

        // Two whole values would be merged unnoticed: their counters added, and their lists joined.
        if (!isPlain && draft.Root.Tree.Any(draft.Root.Ranks, new DotFilter(replaces, IsCovered: false) { SkipsTombstones = true }))
            throw new RefusedException(UpdateErrors.ValueChanged());
        Slots.Clear(draft, draft.Root, SeenIn(held));
        draft.Commit();
        SiblingSet plain = VisiblePlainOf(held).Put(replaces, Dot, Content);
        if (isPlain)
            return EffectOf(plain.Seen, [.. plain.Values], draft);

        // A restored value keeps its time, by which readers choose among siblings.
        draft.WrittenAtMillis = Math.Min(Content.WrittenAtMillis, NowMillis);
        using JsonDocument value = Parse();
        ValueWriter.Write(draft, draft.Root, value.RootElement, depth: 0);
        Finish(draft);
        return EffectOf(plain.Seen, [.. plain.Values.ToArray().Where(other => other.Dot != Dot)], draft);
    }

    /// <summary>Gives the update's id to the draft, which the sweep needs, and returns the operations.</summary>
    private JsonElement BeginUpdate(Draft draft, JsonElement body)
    {
        JsonElement operations = OperationsOf(body, out string? id);
        if (id is null || HasOneValue)
            return operations; // A register keeps the ids of whole requests.
        draft.UpdateId = Encoding.UTF8.GetBytes(id);
        draft.IsRepetition = draft.Root[Part.UpdateIds][draft.UpdateId.Span].Count > 0;
        if (!draft.IsRepetition && RequestId.RefusalOfUnknown(id, NowMillis, Update.IdLifetime) is { } undecidable)
            throw new RefusedException(undecidable);
        draft.NeedsIdSpace = HasTooManyIds(draft);
        return operations;
    }

    // A member that is not heard may have restarted with another clock, and its new ids may arrive before its time does.
    private bool ForgetsIds(in RangeSummary summary) => Recent.IsPartial
        ? summary.BookkeepingBytes > IdBytesMax
        : summary.Live == 0 || summary.BookkeepingBytes > UpdatedBytesMax / ShareOfOldIds;

    private bool HasTooManyIds(Draft draft) => draft.Root[Part.UpdateIds].Summary.BookkeepingBytes > IdBytesMax;

    private WriteEffect RunUpdate(SiblingSet held, Draft draft, JsonElement operations)
    {
        RangeSummary before = draft.Summary;
        VersionedValue? earlier = draft.IsRepetition ? UpdateIds.LatestOf(draft.Root[Part.UpdateIds][draft.UpdateId.Span]) : null;

        // A refusal would discard the sweep, so one that has more old ids to forget must succeed.
        if (draft is { NeedsIdSpace: true, IdsToForget: > 0 } && earlier is null && HasTooManyIds(draft))
            throw new RefusedException(UpdateErrors.TooManyIds(IdBytesMax));
        SiblingSet plain = VisiblePlainOf(held);
        Func<VersionedValue, bool> isSeen = SeenIn(held);
        RedisTypeGuard? guard = KeepsRedisTypes && earlier is null
            ? new(draft, isOrdered: HasOneValue || Dot.Writer == OrderBallot.Writer)
            : null;
        if (plain.Values is [var only] && isSeen(only) && guard?.TryAdopt(only.Content, operations) is true)
            plain = SiblingSet.Empty;

        // Concurrent writes may have put a structured value beside a plain one. Its updates continue where readers see siblings.
        bool hasSiblings = !HasOneValue && guard is null, keepsBoth = hasSiblings && (draft.Root.Exists || earlier is not null);
        draft.HasPlainValue = plain.Count > 0;
        ReadOnlyMemory<byte> results = earlier?.Content.Payload ?? Run(draft, operations, isSeen, guard);
        RequireSize(draft.Summary, before);
        if (!keepsBoth && plain.Values.ToArray() is var values && values.Any(isSeen))
        {
            if (draft.HasReplacedRoot && !hasSiblings)
                return EffectOf(held.Seen.With(Dot), Array.FindAll(values, value => !isSeen(value)), draft) with { Results = results };
            if (draft.Root.Exists || (draft.PlainExpiryMillis is null && operations.GetArrayLength() > 0))
                throw new RefusedException(hasSiblings ? UpdateErrors.BesidePlainValue() : UpdateErrors.PlainValue());
        }

        VersionedValue[] kept = draft.PlainExpiryMillis is { } atMillis ? [WithExpiry(plain, atMillis)] : [.. plain.Values];
        return EffectOf(held.Seen.With(Dot), kept, draft) with { Results = results };
    }

    private WriteEffect RunChanges(SiblingSet held, Draft draft, IReadOnlyList<Change> changes)
    {
        RangeSummary before = draft.Summary;
        new ChangeWriter(draft).Apply(changes);
        Finish(draft);
        RequireSize(draft.Summary, before);
        return EffectOf(held.Seen.With(Dot), [], draft);
    }

    // A merge may have made a value too large, and an update that does not enlarge it must still work.
    private void RequireSize(in RangeSummary after, in RangeSummary before)
    {
        if (IsFull(after, before, SizeMax))
            throw new RefusedException(UpdateErrors.Full(after.LiveBytes, after.Live, SizeMax));
    }

    private Func<VersionedValue, bool> SeenIn(SiblingSet held) =>
        ReplacesAll || Context.Covers(held.Seen) ? Slots.Everything : entry => entry.Dot == Dot || Context.Covers(entry.Dot);

    // A dot names one content, so the value needs a new one. Only the context of a read shows that this owner's value is not outdated.
    private VersionedValue WithExpiry(SiblingSet plain, long atMillis)
    {
        if (plain.Values is not [var value])
            throw new RefusedException(UpdateErrors.ExpiryOfSiblings(plain.Count));
        if (ReplacesAll)
            throw new RefusedException(UpdateErrors.ExpiryWithoutRead());
        ValueContent renewed = value.Content with { ExpiresAtMillis = atMillis, IsRenewed = true };
        bool keepsOrigin = !HasOneValue && renewed is not RenewedContent;
        return new VersionedValue(Dot, keepsOrigin ? new RenewedContent(renewed, value.Dot) : renewed);
    }

    // A write that has only removed leaves a tombstone. So no merge is empty, and a key without a value can be reaped.
    private WriteEffect EffectOf(VersionVector seen, VersionedValue[] plain, Draft draft)
    {
        int siblings = plain.Length + (draft.Root.Exists ? 1 : 0);
        if (!HasOwnEntry(draft.Root.Tree) && (plain is [] || !Array.Exists(plain, value => value.Dot == Dot)))
            plain = [.. plain.Append(new(Dot, new ValueContent(default, null, NowMillis, IsTombstone: true))).Order(VersionedValue.Order)];
        return new WriteEffect(new SiblingSet(seen, plain, draft.Root.Tree), siblings);
    }

    private bool HasOwnEntry(EntryTree entries)
    {
        foreach (DotBounds dots in entries.Root.Dots)
        {
            if (new Dot(dots.Writer, dots.Max) == Dot)
                return true;
        }

        return false;
    }

    private ReadOnlyMemory<byte> Run(Draft draft, JsonElement operations, Func<VersionedValue, bool> isSeen, RedisTypeGuard? guard)
    {
        bool takesDefault = DefaultExpiryMillis != 0 && !SetsOwnExpiry(operations);
        ReadOnlyMemory<byte> results = Notation.Write(json =>
        {
            var runner = new Operations(draft, isSeen, json);
            json.WriteStartArray();
            foreach ((int index, JsonElement operation) in operations.EnumerateArray().Index())
            {
                draft.RequireShortWalk();
                if (guard is null)
                    runner.Run(new Operation(operation, index));
                else
                    guard.Run(runner, new Operation(operation, index));
            }

            json.WriteEndArray();
        });
        if (Content.ExpiresAtMillis != 0 && operations.GetArrayLength() == 0 && !draft.Root.Exists)
        {
            draft.PlainExpiryMillis = draft.HasPlainValue
                ? Math.Max(Content.ExpiresAtMillis, draft.TrustedNowMillis)
                : throw new RefusedException(UpdateErrors.NothingToExpire());
        }

        if (!draft.UpdateId.IsEmpty)
            draft.AddBookkeeping(draft.Root[Part.UpdateIds][draft.UpdateId.Span], results);
        Finish(draft, takesDefault ? DefaultExpiryMillis : 0);
        return results;
    }

    private static bool SetsOwnExpiry(JsonElement operations) => operations.EnumerateArray().Any(static one =>
        one.ValueKind == JsonValueKind.Object && one.TryGetProperty("op", out JsonElement name) && name.ToString() == "expire"
        && (!one.TryGetProperty("path", out JsonElement path) || path.ToString().Length == 0));

    private void Finish(Draft draft, long defaultExpiryMillis = 0)
    {
        draft.Commit();
        bool isDefault = defaultExpiryMillis != 0 && Content.ExpiresAtMillis == 0 && Slots.ExpiryOf(draft.Root) == 0;
        if ((isDefault ? defaultExpiryMillis : Content.ExpiresAtMillis) is not 0 and var end && draft.Root.Exists)
            Slots.Expire(draft, draft.Root, Math.Max(end, draft.TrustedNowMillis));
        draft.Commit();
    }

    private JsonDocument Parse()
    {
        if (!Utf8.IsValid(Content.Payload.Span))
            throw new RefusedException(UpdateErrors.NotUtf8());

        // The parser takes more memory for a token than most tokens have bytes. An entry has at most eight of them.
        return Content.Payload.Length > DenseBytesMax && Notation.HasMoreTokens(Content.Payload.Span, 8 * Draft.DenseEntries)
            ? throw new RefusedException(UpdateErrors.TooDense(Draft.DenseEntries, DenseBytesMax))
            : Notation.Parse(Content.Payload);
    }

    private SiblingSet VisiblePlainOf(SiblingSet held) => held.WithoutEntries().WithoutHidden(IsClockAhead ? 0 : NowMillis);

    private static JsonElement OperationsOf(JsonElement body, out string? id)
    {
        id = null;
        if (body.ValueKind == JsonValueKind.Object)
        {
            bool hasId = body.TryGetProperty("id", out JsonElement text);
            id = text.ValueKind == JsonValueKind.String ? text.GetString() : null;
            bool isValid = (!hasId || id is { Length: > 0 and <= Update.IdCharsMax }) && body.GetPropertyCount() == (hasId ? 2 : 1);
            body = isValid && body.TryGetProperty("operations", out JsonElement operations) ? operations : default;
        }

        return body.ValueKind == JsonValueKind.Array && body.GetArrayLength() <= Update.OperationsMax
            ? body
            : throw new RefusedException(UpdateErrors.Body());
    }
}
