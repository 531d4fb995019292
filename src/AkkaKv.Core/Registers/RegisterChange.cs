using System.Collections.Immutable;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Runs one request on a register's content: the change function of CASPaxos.</summary>
/// <param name="version">For all that the request writes; larger than every version in the content.</param>
/// <param name="valueBytesMax">The largest value of the cluster.</param>
internal sealed class RegisterChange(RegisterContent content, RegisterRequest call, long version, LockRules locks, int valueBytesMax)
{
    // The largest value fits beside a lock with a full queue.
    private const int SpareBytes = 64 << 10;

    // About 4,000 ids.
    private const int IdBytesMax = 384 << 10;

    // So many bytes of ids stay whatever the wall clock says, because it may jump.
    private const int IdBytesMin = 4 << 10;

    private long _updatedBytes;

    /// <summary>The same instance as before when nothing has changed.</summary>
    public RegisterContent Content { get; private set; } = content;

    private IReadOnlyList<StrongStep> Steps => call.Request.Steps;

    private long TrustedMillis => call.IsClockAhead ? 0 : call.NowMillis;

    private int BytesMax => valueBytesMax + SpareBytes;

    public KvResult<StrongResult> Run()
    {
        Expire();
        if (call.Request is { Id: { } id, IsRead: false })
            return RunOnce(id, Steps.Aggregate(0UL, static (seed, step) => HashOf(step, seed)));
        if (!call.Request.IsRead && RecentIds() is var ids && ids.Length < Content.Ids.Length)
            Content = Content with { Ids = ids };
        return RunWithinLimits();
    }

    // A failure is recorded too. Otherwise a delayed copy of the request could succeed after its client has seen it fail.
    private KvResult<StrongResult> RunOnce(string id, ulong hash)
    {
        if (Content.Ids.FirstOrDefault(known => known.Id == id) is { } first)
            return first.StepsHash == hash ? Repeat(first) : StrongErrors.IdReused();
        RegisterContent before = Content;
        KvResult<StrongResult> result = RunWithinLimits();
        StrongResult? kept = result.ValueOrDefault is { Succeeded: false } failed ? failed with { Steps = [] } : result.ValueOrDefault;
        var recorded = new RecordedId(id, hash, call.NowMillis, kept is null ? default : RegisterCodec.Encode(kept));
        ImmutableArray<RecordedId> ids = RecentIds().Add(recorded);
        KvError? error = recorded.Result.Length > SpareBytes ? StrongErrors.ResultTooLarge(SpareBytes)
            : ids.Sum(SizeOf) > IdBytesMax ? StrongErrors.TooManyIds()
            : null;
        Content = error is null ? Content with { Ids = ids } : before;
        return error ?? result;
    }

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
        return StableHash.Of(step.Value.Span, StableHash.Of(step.Key.Span, StableHash.Of(Encoding.ASCII.GetBytes(fields), seed)));
    }

    private static int SizeOf(RecordedId id) => RegisterContent.OverheadBytes + id.Id.Length + id.Result.Length;

    // An expiry is a write like any other. So a value that one node has seen expire does not return through a node with another clock.
    private void Expire()
    {
        if (Content.Keys.Any(HasExpired))
            Content = Content with { Keys = Content.Keys.RemoveAll(HasExpired) };
        foreach (KeyEntry key in Content.Keys)
            ExpireFields(key);
        if (!Content.Locks.IsEmpty && Content.Leases.Any(locks.HasEnded))
            Content = Content with { Locks = [.. Content.Locks.Select(locks.Expire).Where(static entry => !entry.Leases.IsEmpty)] };
    }

    private bool HasExpired(KeyEntry key) => !key.Value.IsVisibleAt(TrustedMillis);

    private void ExpireFields(KeyEntry key)
    {
        if (key.Value.ContentType != ContentTypes.Structured || key.Value.Payload.Span.IndexOf("\"$expires\""u8) < 0
            || Write(SiblingSet.Empty, key.Value, counter: 1) is not { Refusal: null } written)
            return;
        ValueContent? left = StructuredValue.Read(written.Set, TrustedMillis);
        if (left?.Payload.Length != key.Value.Payload.Length)
            Store(new StrongStep(StepKind.Put, key.Name), left);
    }

    // An id from the future shows a wrong clock, which may be this one. It stays until its space is needed.
    private ImmutableArray<RecordedId> RecentIds()
    {
        int bytes = Content.Ids.Sum(SizeOf), old = 0;
        for (; old < Content.Ids.Length && !call.IsClockAhead && (bytes -= SizeOf(Content.Ids[old])) >= IdBytesMin; old++)
        {
            long age = call.NowMillis - Content.Ids[old].AtMillis;
            if ((bytes > IdBytesMax / 2 ? Math.Abs(age) : age) <= StrongRequest.IdLifetime.TotalMilliseconds)
                break;
        }

        return Content.Ids[old..];
    }

    private KvResult<StrongResult> RunWithinLimits()
    {
        RegisterContent before = Content;
        KvResult<StrongResult> result = Steps is [{ Kind: StepKind.Acquire } acquire] ? Acquire(acquire) : RunSteps();
        if (!ReferenceEquals(Content, before)
            && (Content.Bytes > Math.Max(BytesMax, before.Bytes)
                || Content.Keys.Length + Content.Locks.Length > RegisterContent.EntriesMax))
            result = StrongErrors.TooLarge(BytesMax, RegisterContent.EntriesMax);
        if (!result.IsSuccess)
            Content = before;
        return result;
    }

    private StrongResult Acquire(StrongStep step)
    {
        StepResult after = ChangeLock(step, entry => locks.Acquire(entry, step, version));
        return new StrongResult(after.Holder == step.Owner, [after]);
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
        return (step.IfVersion is null || step.IfVersion == (key?.Version ?? 0))
            && (step.FencingToken is null || step.FencingToken >= (key?.FencingToken ?? 0));
    }

    private KvResult<StepResult> RunStep(StrongStep step) => step.Kind switch
    {
        StepKind.Put => Put(step),
        StepKind.Delete => Store(step, value: null),
        StepKind.Renew => ChangeLock(step, entry => LockRules.Renew(entry, version)),
        StepKind.Release => ChangeLock(step, entry => LockRules.Release(entry, step.Owner!)),
        _ => Describe(step),
    };

    private KvResult<StepResult> Put(StrongStep step)
    {
        long writtenAt = Math.Min(Math.Max(0, step.WrittenAt?.ToUnixTimeMilliseconds() ?? call.NowMillis), call.NowMillis);
        var value = new ValueContent(step.Value, step.ContentType, writtenAt, step.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0);
        if (!ContentTypes.IsStructured(step.ContentType))
            return Store(step, value);

        // A structured value is stored as its JSON, because it is never merged. So an update writes it to a scratch set first.
        ValueContent? old = step.ContentType == ContentTypes.Update ? Content.KeyOf(step.Key)?.Value : null;
        if ((_updatedBytes += old?.Payload.Length ?? 0) > 2L * BytesMax)
            return UpdateErrors.TooMuchWork(Steps.TakeWhile(other => !ReferenceEquals(other, step)).Count());
        if (old?.ContentType == ContentTypes.Structured)
            old = old with { WrittenAtMillis = call.NowMillis };
        WriteEffect effect = old is null ? new WriteEffect(SiblingSet.Empty, 0) : Write(SiblingSet.Empty, old, counter: 1);
        if (effect.Refusal is null)
            effect = Write(effect.Set, value, counter: 2);
        if (effect.Refusal is { } refusal)
            return refusal;
        ValueContent? plain = effect.Set.WithoutEntries().WithoutHidden(TrustedMillis).Values is [var only] ? only.Content : null;
        return Store(step, StructuredValue.Read(effect.Set, TrustedMillis) ?? plain) with { Value = effect.Results };
    }

    private WriteEffect Write(SiblingSet set, ValueContent value, ulong counter) =>
        new StructuredWrite(value, set.Seen, ReplacesAll: false, new Dot(1, counter), call.NowMillis)
        {
            IsClockAhead = call.IsClockAhead,
            HasOneValue = true,
            UpdatedBytesMax = valueBytesMax,
            WrittenBytesMax = 3 * BytesMax,
        }.ApplyTo(set);

    private StepResult Store(StrongStep step, ValueContent? value)
    {
        KeyEntry? old = Content.KeyOf(step.Key);
        KeyEntry? key = value is null ? null : new KeyEntry(step.Key, version, step.FencingToken ?? old?.FencingToken ?? 0, value);
        if (!ReferenceEquals(old, key))
            Content = Content with { Keys = Replace(Content.Keys, old, key) };
        return new StepResult(key?.Version ?? 0);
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

    private KvResult<StrongResult> Bounded(StrongResult result) =>
        result.Steps.Sum(static step => (long)step.Value.Length + step.Keys.Sum(static key => key.Length)) <= 2L * BytesMax
            ? result
            : StrongErrors.ResultTooLarge(2 * BytesMax);

    private StepResult Describe(StrongStep step)
    {
        if (step.Kind == StepKind.Keys)
            return new StepResult(0) { Keys = [.. Content.Keys.Select(static key => key.Name.ToArray())] };
        if (step.Kind >= StepKind.Acquire)
            return LockRules.Describe(Content.LockOf(step.Key), step.Owner);
        return Content.KeyOf(step.Key) is not { Value: var value } found ? new StepResult(0) : new StepResult(found.Version)
        {
            Value = value.Payload,
            ContentType = value.ContentType,
            WrittenAt = DateTimeOffset.FromUnixTimeMilliseconds(value.WrittenAtMillis),
            ExpiresAt = value.ExpiryTime(),
        };
    }
}
