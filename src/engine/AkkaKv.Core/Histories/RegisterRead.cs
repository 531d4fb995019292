using System.Globalization;
using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Histories;

/// <summary>Reads the watched keys of one register. Each request is linearizable, so no state is taken back.</summary>
/// <remarks>It asks a tag for names first, and then reads those keys. See ADR 176.</remarks>
/// <param name="rest">What earlier pages have covered of this tag; null for nothing.</param>
/// <param name="bytesMax">The size at which the rest of a tag is left to the next page.</param>
internal sealed class RegisterRead(StatePlan plan, HistoryView view, WatchQuery query, UnfinishedTag? rest, int bytesMax) : Actor
{
    private const int StepsMax = 256;

    private static readonly Comparer<ReadOnlyMemory<byte>> Order =
        Comparer<ReadOnlyMemory<byte>>.Create(static (left, right) => TagListing.Compare(left.Span, right.Span));

    private readonly bool _isTag = !query.IsExact && !StrongNames.TagOf(plan.Key.Name.Span).IsEmpty;
    private readonly ReadOnlyMemory<byte> _after = rest?.After ?? default;
    private readonly List<KeyEvent> _events = [];
    private List<ReadOnlyMemory<byte>>? _names;
    private TagMark? _mark;
    private bool _hasMoreNames;
    private int _read;
    private int _steps = StepsMax;
    private int _bytes;

    // Set while only the version of a value is read, because it is too large.
    private int? _omittedBytes;

    /// <summary>Null when a tag may have forgotten removed keys. Its events then end with the list of its present ones.</summary>
    public TagChanges? Changes { get; init; }

    private ReadOnlyMemory<byte> Through => _isTag && (_hasMoreNames || _read < _names!.Count) ? _names![_read - 1] : default;

    public override void Start(IActorContext context)
    {
        context.StartTimer(StatePlan.Patience, new StateRead(plan.Ticket, Events: null));
        if (_isTag)
        {
            List(context, Convert.ToBase64String(_after.Span));
            return;
        }

        _names = [query.IsExact ? query.Prefix : plan.Key.Name];
        ReadValues(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case RegisterResponse { Result.Error: { } error }: OnFailed(context, error); break;
            case RegisterResponse done when _names is null: OnListed(context, done.Result.Value); break;
            case RegisterResponse done: OnValues(context, done.Result.Value); break;
            case StateRead: End(context, events: null); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    // Of a plain listing, only the first page has the keys of the register's head, and they may lie anywhere in the order.
    private void List(IActorContext context, string cursor)
    {
        var first = new StrongStep(StepKind.Keys, plan.Key.Name) { Part = new PartQuery() };
        StrongStep[] steps = Changes is not null
            ? [first with { Part = (Changes with { After = Convert.FromBase64String(cursor) }).ToQuery() }]
            : cursor is "" ? [first] : [first, first with { Part = new PartQuery { Cursor = cursor } }];
        Ask(context, steps, objectBytesMax: 0);
    }

    // A range ends at a watched name, because its watcher may have no permission to see the others.
    private void OnListed(IActorContext context, StrongResult result)
    {
        if (Changes is not null && result.Steps is [{ Part.WholeBytes: var bytes, Version: var version }])
            _mark ??= new TagMark(TagMark.HashOf(plan.Key), rest?.Version ?? version, (byte)BitOperations.Log2((uint)bytes));
        (string? next, var watched) = (result.Steps[^1].Part?.NextCursor, WatchedKeys.Of(query));
        byte[]? last = next is null ? null : Convert.FromBase64String(next);
        var names = new SortedSet<ReadOnlyMemory<byte>>(
            result.Steps.SelectMany(static step => step.Keys).Where(name =>
                watched.Has(name.Span) && Order.Compare(name, _after) > 0 && (last is null || Order.Compare(name, last) <= 0)),
            Order);
        if (names.Count == 0 && next is not null)
        {
            List(context, next);
            return;
        }

        (_names, _hasMoreNames) = ([.. names], next is not null);
        ReadValues(context);
    }

    // A check that fails still returns the versions of all its keys.
    private void ReadValues(IActorContext context)
    {
        if (_read == _names!.Count || _bytes >= bytesMax)
        {
            End(context, _isTag && Changes is null ? [.. _events, ListingOf()] : _events);
            return;
        }

        bool withValues = query.WithValues && _omittedBytes is null;
        _steps = Math.Min(_steps, _names.Count - _read);
        StrongStep[] steps =
        [
            .. _names.GetRange(_read, _steps)
                .Select(name => withValues ? new StrongStep(StepKind.Get, name) : new StrongStep(StepKind.Check, name) { IfVersion = 0 }),
        ];
        Ask(context, steps, withValues ? view.Options.ValueBytesMax : 0);
    }

    private void OnFailed(IActorContext context, KvError error)
    {
        bool isLarge = error.Code is KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge or KvErrorCode.ValueTooLarge;
        if (!isLarge || _names is null || _omittedBytes is not null)
        {
            End(context, events: null);
            return;
        }

        _omittedBytes = _steps > 1 ? null : int.CreateSaturating(Math.Max(error.ObjectBytes, view.Options.ValueBytesMax + 1));
        _steps = Math.Max(1, _steps / 2);
        ReadValues(context);
    }

    private void OnValues(IActorContext context, StrongResult result)
    {
        foreach (StepResult found in result.Steps.TakeWhile(_ => _bytes < bytesMax))
        {
            var value = new Sibling(
                found.Version.ToString(CultureInfo.InvariantCulture), found.Value, found.ContentType, found.WrittenAt, found.ExpiresAt)
            {
                OmittedBytes = _omittedBytes ?? 0,
            };
            KeyEvent state = StatePlan.EventOf(new EntryKey(query.Bucket!, _names![_read++]), found.Version == 0 ? [] : [value], null);
            _events.Add(state);
            _bytes += PageDraft.BytesOf(state) + state.Key!.Name.Length;
        }

        (_steps, _omittedBytes) = (Math.Min(StepsMax, _steps + 1 + (_steps / 4)), null);
        ReadValues(context);
    }

    private KeyEvent ListingOf()
    {
        ReadOnlyMemory<byte>[] present = [.. _events.Where(static one => one.Kind == KeyEventKind.Put).Select(static one => one.Key!.Name)];
        bool isKnown = _names!.Count > 0 || query.Prefix.IsEmpty || !StrongNames.TagOf(query.Prefix.Span).IsEmpty;
        return new KeyEvent(KeyEventKind.Keys)
        {
            Listing = new TagListing(query.Bucket!, TagListing.HashOf(plan.Key.Name.Span), present)
            {
                Tag = isKnown ? plan.Key.Name : default,
                After = _after,
                Through = Through,
            },
        };
    }

    private void Ask(IActorContext context, StrongStep[] steps, long objectBytesMax) => context.Send(
        view.GatewayOf(context, plan.Key),
        new GatewayStrongRequest(new StrongRequest(query.Bucket!, steps) { ObjectBytesMax = objectBytesMax }, context.Self, plan.Key));

    private void End(IActorContext context, IReadOnlyList<KeyEvent>? events)
    {
        context.Send(plan.ReplyTo, new StateRead(plan.Ticket, events) { Through = events is null ? default : Through, Mark = _mark });
        context.Stop();
    }
}
