using System.Buffers.Text;
using System.Collections.Immutable;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Runs one request on a register's content.</summary>
/// <param name="version">For all that the request writes; larger than every version in the content.</param>
/// <param name="valueBytesMax">The largest value of the cluster.</param>
internal sealed class RegisterChange(RegisterContent content, RegisterRequest call, long version, LockRules locks, int valueBytesMax)
{
    // The largest value fits beside a lock with a full queue.
    private const int SpareBytes = 64 << 10;

    private readonly KeyWrites _keys = new(call, version, valueBytesMax);
    private long _updatedBytes;
    private long _renderedBytes;

    /// <summary>The same instance as before when nothing has changed.</summary>
    public RegisterContent Content { get; private set; } = content;

    /// <summary>The changes of commands. They take the place of the JSON of the only step's update.</summary>
    public IReadOnlyList<Change>? Changes { get; init; }

    /// <summary>None in a transaction, whose replay on another node must have the same result.</summary>
    public RecentTimes Recent { get; init; }

    /// <summary>In a transaction: its first version. A draft and its replay number differently, so no condition may match these.</summary>
    public long FirstUnseenVersion { get; init; } = long.MaxValue;

    /// <summary>A key with a lower version may have had later writes on copies that are lost; 0 if there was no such loss.</summary>
    public long FirstVersionAfterLoss { get; init; }

    private IReadOnlyList<StrongStep> Steps => call.Request.Steps;

    private int BytesMax => BytesMaxOf(valueBytesMax);

    /// <summary>The limit of the listed keys and the locks.</summary>
    public static int BytesMaxOf(int valueBytesMax) => valueBytesMax + SpareBytes;

    public KvResult<StrongResult> Run()
    {
        Expire();
        if (call.Request.Id is { } id && (!call.Request.IsRead || call.TransactionBallot is not null))
            return RunOnce(id, Steps.Aggregate(0UL, static (seed, step) => HashOf(step, seed)));
        if (!call.Request.IsRead && call.TransactionBallot is null)
            Content = RecordedIds.WithoutOld(Content, call, Recent);

        // A request without steps precedes the access of a transaction, whose own steps only add to the listed ids.
        if ((!call.Request.IsRead || Steps.Count == 0) && call.TransactionBallot is null)
            Content = RecordedIds.Move(Content, call, Recent, _keys.Dot);
        return UploadStepOf(call) is { } step ? Upload(step) : RunWithinLimits();
    }

    // In any other request its bytes are an invalid update.
    private static UploadStep? UploadStepOf(RegisterRequest call) =>
        call is { TransactionBallot: null, Request.Steps: [{ IfVersion: null, FencingToken: null } only] }
        && UploadStep.VerbOf(only.ContentType, only.Value) is not null
            ? UploadStep.Decode(new ValueContent(only.Value, only.ContentType, 0))
            : null;

    private KvResult<StrongResult> Upload(UploadStep step)
    {
        if (!new RegisterUpload(Content, _keys, Steps[0].Key, call.NowMillis).Run(step).TryGetValue(out var after, out KvError? error))
            return error;
        Content = after;
        return new StrongResult(Succeeded: true, [new StepResult(after.KeyOf(Steps[0].Key)?.Version ?? 0)]);
    }

    // A failure is recorded too. Otherwise a delayed copy of the request could succeed after its client has seen it fail.
    private KvResult<StrongResult> RunOnce(string id, ulong hash)
    {
        if (Content.IdOf(id) is { } first)
            return first.StepsHash == hash || WasWithoutDefaultExpiry(first) ? Repeat(first) : StrongErrors.IdReused();
        if (RequestId.RefusalOfUnknown(id, call.NowMillis, StrongRequest.IdLifetime) is { } undecidable)
            return undecidable;
        if (call.TransactionBallot is null)
            Content = RecordedIds.Move(Content, call, Recent, _keys.Dot);
        RegisterContent before = Content;
        KvResult<StrongResult> result = RunWithinLimits();
        StrongResult? kept = result.ValueOrDefault is { Succeeded: false } failed ? failed with { Steps = [] } : result.ValueOrDefault;
        var recorded = new RecordedId(id, hash, call.NowMillis, kept is null ? default : RegisterCodec.Encode(kept));

        // A transaction forgets ids only when it has ended, unless it needs their space.
        bool forgets = call.TransactionBallot is null || RecordedIds.AreTooMany(Content.Ids.Add(recorded));
        ImmutableArray<RecordedId> ids = (forgets ? RecordedIds.WithoutOld(Content, call, Recent) : Content).Ids.Add(recorded);
        KvError? error = recorded.Result.Length > SpareBytes ? StrongErrors.ResultTooLarge(SpareBytes)
            : RecordedIds.AreTooMany(ids) ? StrongErrors.TooManyIds(StructureLimits.IdBytesMax)
            : null;
        Content = error is null ? Content with { Ids = ids } : before;
        return error ?? result;
    }

    // The bucket may have got its default lifetime between two tries.
    private bool WasWithoutDefaultExpiry(RecordedId first) => call.DefaultExpiryMillis != 0
        && first.StepsHash == Steps.Aggregate(0UL, static (seed, step) => HashOf(step with { ExpiresAt = null }, seed));

    private KvResult<StrongResult> Repeat(RecordedId first) => RegisterCodec.DecodeResult(first.Result) switch
    {
        null => StrongErrors.RefusedBefore(),
        { Succeeded: true } result => result,
        _ => Bounded(Failure()),
    };

    // Without the time of the expiry, which differs each time that a time to live is sent.
    private static ulong HashOf(StrongStep step, ulong seed)
    {
        string fields = FormattableString.Invariant(
            $"{(int)step.Kind},{step.ExpiresAt.HasValue},{step.IfVersion},{step.FencingToken},{step.Owner}{step.ContentType}");
        seed += (ulong)step.Amount;
        return StableHash.Of(step.Value.Span, StableHash.Of(step.Key.Span, StableHash.Of(Encoding.ASCII.GetBytes(fields), seed)));
    }

    private void Expire()
    {
        Content = _keys.Expire(Content);
        if (!Content.Locks.IsEmpty && Content.Leases.Any(locks.HasEnded))
            Content = Content with { Locks = [.. Content.Locks.Select(locks.Expire).Where(static entry => !entry.Leases.IsEmpty)] };
    }

    private KvResult<StrongResult> RunWithinLimits()
    {
        RegisterContent before = Content;
        KvResult<StrongResult> result = Steps switch
        {
            [{ Kind: StepKind.Acquire } acquire] => Acquire(acquire),
            [{ Kind: StepKind.Put } put] when SkippedAfterLoss(put) is { } skipped => Skip(skipped),
            _ => RunSteps(),
        };
        if (!ReferenceEquals(Content, before) && ExcessOf(Content = _keys.Gather(Content), before) is { } excess)
            result = excess;
        if (!result.IsSuccess)
            Content = before;
        return result;
    }

    private KvError? ExcessOf(RegisterContent after, RegisterContent before) =>
        after.Bytes > Math.Max(BytesMax, before.Bytes) || after.Keys.Length + after.Locks.Length > RegisterContent.EntriesMax
            ? StrongErrors.TooLarge(BytesMax, RegisterContent.EntriesMax)
            : StructuredWrite.IsFull(after.Tree.Entries.Summary, before.Tree.Entries.Summary, StructureLimits.SizeMax)
            ? StrongErrors.Full(StructureLimits.SizeMax.ToString())
            : null;

    private StrongResult Acquire(StrongStep step)
    {
        StepResult after = ChangeLock(step, entry => locks.Acquire(entry, step, version));
        return new StrongResult(after.Holder == step.Owner, [after]);
    }

    // A generator reserves by compare-and-set. The lost copies may have granted the same numbers, also of a key that is absent here.
    private StrongStep? SkippedAfterLoss(StrongStep put) =>
        put.IfVersion < FirstVersionAfterLoss && call.Request.Bucket == HiLoSequences.Bucket && Holds(put)
        && HiLoSequences.Advanced(put.Value, HiLoSequences.Gap) is { } number
            ? put with { Value = number }
            : null;

    // The generator must not use its block, so its condition fails, and it reads again. A restore's copy reserves nothing.
    private KvResult<StrongResult> Skip(StrongStep skipped)
    {
        if (!Put(skipped).TryGetValue(out StepResult? written, out KvError? error))
            return error;
        return skipped.WrittenAt is null ? Failure() : new StrongResult(Succeeded: true, [written]);
    }

    private KvResult<StrongResult> RunSteps()
    {
        RegisterContent before = Content;
        var results = new List<StepResult>(Steps.Count);
        foreach (StrongStep step in Steps)
        {
            if (!Holds(step))
            {
                Content = before;
                return Bounded(Failure());
            }

            if (!RunStep(step).TryGetValue(out StepResult? result, out KvError? error))
                return error;
            results.Add(result);
        }

        return Bounded(new StrongResult(Succeeded: true, results));
    }

    private bool Holds(StrongStep step)
    {
        if (step.Kind == StepKind.Renew)
            return Content.LockOf(step.Key)?.Holder == step.Owner;
        KeyEntry? key = Content.KeyOf(step.Key);
        return (step.IfVersion is null || (step.IfVersion == (key?.Version ?? 0) && step.IfVersion < FirstUnseenVersion))
            && (step.FencingToken is null || step.FencingToken >= Content.FencingTokenOf(step.Key))
            && (step.Kind != StepKind.Decrement || !(WholeNumbers.Of(key) < step.Amount));
    }

    private KvResult<StepResult> RunStep(StrongStep step) => step.Kind switch
    {
        StepKind.Put => Put(step),
        StepKind.Delete => Store(step, value: null),
        StepKind.Decrement => Decrement(step),
        StepKind.Renew => ChangeLock(step, entry => LockRules.Renew(entry, version)),
        StepKind.Release => ChangeLock(step, entry => LockRules.Release(entry, step.Owner!)),
        StepKind.Keys => TagChanges.Of(step.Part) is { } changes ? ListChanges(changes) : ListKeys(step),
        StepKind.Get => Get(step),
        _ => Describe(step),
    };

    private KvResult<StepResult> Put(StrongStep step)
    {
        long writtenAt = Math.Min(Math.Max(0, step.WrittenAt?.ToUnixTimeMilliseconds() ?? call.NowMillis), call.NowMillis);
        var value = new ValueContent(step.Value, step.ContentType, writtenAt, step.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0);
        if (!ContentTypes.IsStructured(step.ContentType))
            return Store(step, value);

        // An update parses all of a listed value.
        if (step.ContentType == ContentTypes.Update
            && (_updatedBytes += Content.KeyOf(step.Key)?.Value.Payload.Length ?? 0) > 2L * BytesMax)
            return UpdateErrors.TooMuchWork(Steps.TakeWhile(other => !ReferenceEquals(other, step)).Count());
        RegisterContent changed = Content;
        WriteEffect effect = _keys.Update(ref changed, step, value, Changes);
        Content = changed;
        return effect.Refusal is { } refusal ? refusal : new StepResult(changed.KeyOf(step.Key)?.Version ?? 0) { Value = effect.Results };
    }

    // A plain number keeps its type and its expiry, so its writer can still read it.
    private KvResult<StepResult> Decrement(StrongStep step)
    {
        if (Content.KeyOf(step.Key) is not { Value: var old } key || WholeNumbers.Of(key) is not { } number)
            return StrongErrors.NotWhole();
        byte[] left = WholeNumbers.TextOf(number - step.Amount);
        StrongStep put = old.ContentType == ContentTypes.Structured
            ? step with { Value = WholeNumbers.IncrementBy(-step.Amount), ContentType = ContentTypes.Update }
            : step with { Value = left, ContentType = old.ContentType, ExpiresAt = old.ExpiryTime() };
        return Put(put).TryGetValue(out StepResult? written, out KvError? error) ? written with { Value = left } : error;
    }

    private StepResult Store(StrongStep step, ValueContent? value)
    {
        Content = _keys.Store(Content, step, value);
        return new StepResult(value is null ? 0 : version);
    }

    private KvResult<StepResult> Get(StrongStep step)
    {
        KeyEntry? key = Content.KeyOf(step.Key);
        if (step.Part is not { } query)
            return JsonOf(key) is { } value ? Describe(key, value) : PartErrors.TooLarge(_renderedBytes);
        if (query.Command is { } command)
        {
            var effect = CommandQueries.Run(command, RegisterCommands.ValuesOf(key), true, call.NowMillis, call.Request.ObjectBytesMax);
            return effect.Error is { } refusal ? refusal : new StepResult(0) { Part = effect.Value };
        }

        DotView root = _keys.StructureOf(Content, key);
        if (!PartReader.Read(root, query).TryGetValue(out ValuePart? part, out KvError? error))
            return error;
        return Describe(key, root.Count == 0 ? key?.Value.Payload ?? default : default) with
        {
            Part = part with
            {
                WholeBytes = int.CreateSaturating(root.Summary.LiveBytes),
                Entries = query.BeginsSnapshot && !part.IsComplete && Steps.Count == 1 ? root.Tree : null,
            },
        };
    }

    // With a query, it returns a page of the tree's keys. The cursor is the last name.
    private KvResult<StepResult> ListKeys(StrongStep step)
    {
        string cursor = step.Part?.Cursor ?? "";
        if (!Base64.IsValid(cursor))
            return PartErrors.Cursor();
        (List<ReadOnlyMemory<byte>> names, bool hasMore) = KeyTree.PageOf(Content.Tree.Names(Convert.FromBase64String(cursor)));
        if (hasMore && step.Part is null)
            return StrongErrors.TooManyKeys(RegisterContent.EntriesMax);
        Content = _keys.Expire(Content, names);
        IEnumerable<ReadOnlyMemory<byte>> listed = cursor.Length == 0 ? Content.Keys.Select(static key => key.Name) : [];
        return new StepResult(0)
        {
            Keys = [.. listed.Concat(names.Where(name => Content.KeyOf(name) is not null)).Select(static name => name.ToArray())],
            Part = hasMore ? ValuePart.Absent with { NextCursor = Convert.ToBase64String(names[^1].Span) } : null,
        };
    }

    // The mark makes a write of this read. So an earlier accept that has missed its majority takes effect before it, or never.
    private KvResult<StepResult> ListChanges(TagChanges changes)
    {
        if (call.Retention.Catalog < changes.Catalog)
            return WatchErrors.NewerCursor();
        if (Content.Tree.HasKeys || !Content.Keys.IsEmpty)
            Content = call.Retention.Mark(Content);
        return changes.Read(Content);
    }

    private StepResult ChangeLock(StrongStep step, Func<LockEntry, LockEntry> change)
    {
        LockEntry? old = Content.LockOf(step.Key);
        LockEntry? entry = change(old ?? new LockEntry(step.Key, 0, [])) is { Leases.IsEmpty: false } changed ? changed : null;
        if (!ReferenceEquals(old, entry))
            Content = Content with { Locks = Replace(Content.Locks, old, entry) };
        return Describe(step);
    }

    private static ImmutableArray<T> Replace<T>(ImmutableArray<T> items, T? old, T? item)
        where T : class
    {
        items = old is null ? items : items.Remove(old, ReferenceEqualityComparer.Instance);
        return item is null ? items : items.Add(item);
    }

    private StrongResult Failure() => new(Succeeded: false, [.. Steps.Select(Describe)]);

    private KvResult<StrongResult> Bounded(StrongResult result)
    {
        long bytes = result.Steps.Sum(static step => (long)step.Value.Length + step.Keys.Sum(static key => key.Length));
        long partBytes = result.Steps.Sum(static step => step.Part is { } part
            ? part.Value.Length + part.Items.Sum(static item => (long)item.Value.Length + (item.Name?.Length ?? 0))
            : 0);
        if (bytes + partBytes > 2L * BytesMax)
            return StrongErrors.ResultTooLarge(2 * BytesMax);
        return call.Request is { ObjectBytesMax: > 0 and var max, IsRead: true } && bytes > max
            ? RequestErrors.ObjectTooLarge((int)bytes, max)
            : result;
    }

    // After a failed condition, a value that is too large is left out.
    private StepResult Describe(StrongStep step) => step.Kind switch
    {
        StepKind.Keys => ListKeys(step).ValueOrDefault ?? new StepResult(0),
        StepKind.Check => new StepResult(Content.KeyOf(step.Key)?.Version ?? 0),
        _ when step.IsOfLock => LockRules.Describe(Content.LockOf(step.Key), step.Owner),
        _ => Describe(Content.KeyOf(step.Key), JsonOf(Content.KeyOf(step.Key)) ?? default),
    };

    private static StepResult Describe(KeyEntry? key, ReadOnlyMemory<byte> value) => key is null ? new(0) : new(key.Version)
    {
        Value = value,
        ContentType = key.Value.ContentType,
        WrittenAt = DateTimeOffset.FromUnixTimeMilliseconds(key.Value.WrittenAtMillis),
        ExpiresAt = key.Value.ExpiryTime(),
    };

    /// <returns>The bytes of a plain value too; null for a structured one that a head could not have listed.</returns>
    private ReadOnlyMemory<byte>? JsonOf(KeyEntry? key)
    {
        if (key?.Structure is not { } root)
            return key?.Value.Payload ?? default(ReadOnlyMemory<byte>);
        RangeSummary summary = root.Summary;
        _renderedBytes += summary.LiveBytes - ((long)summary.Live * root.Path.Length);
        if (_renderedBytes <= 4L * BytesMax && ValueReader.Read(root) is var json && json.Length <= BytesMax)
            return json;
        return null;
    }
}
