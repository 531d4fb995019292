using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Histories;

/// <summary>The read of one object for a page.</summary>
/// <param name="Key">In the generation that the watcher knows.</param>
/// <param name="NowMillis">The latest time that the watcher has seen. A value that had expired by then stays so.</param>
internal sealed record StatePlan(StoreKey Key, long NowMillis, ulong Ticket, Address ReplyTo)
{
    /// <summary>The guard against a request that an overloaded node has dropped.</summary>
    public static TimeSpan Patience { get; } = TimeSpan.FromMinutes(1);

    public static KeyEvent EventOf(EntryKey key, IReadOnlyList<Sibling> values, CausalContext? context) =>
        new(values.Count == 0 ? KeyEventKind.Delete : KeyEventKind.Put, key, values is [var only] ? only.Tag : null, context)
        {
            Siblings = values,
        };
}

/// <summary>Reads a state of an ordinary key that no later such read takes back. See ADR 162.</summary>
/// <remarks>
/// 1. It reads a majority, so it finds every state that was delivered before.
/// 2. Unless a majority has the result, it stores it on one. Source: Attiya, Bar-Noy and Dolev 1995.
/// 3. An ordered value may still be undone. So the leader must name its ballot or a later one of that term, as in a
///    <see cref="ConfirmedRead"/>.
/// </remarks>
/// <param name="responsive">The owners that are known to respond. It first waits for so many, so that it meets a lone write.</param>
internal sealed class CommittedRead(StatePlan plan, HistoryView view, int responsive) : Actor
{
    // An attempt fails when an owner refuses or is silent, and when the leader changes.
    private const int AttemptsMax = 3;

    private static readonly PartQuery Outline = new() { Limit = 0 };

    private readonly EntryKey _name = new(plan.Key.Bucket, plan.Key.Name);
    private Stage _stage;
    private Extent _extent;
    private int _failures;
    private EntrySnapshot? _entry;
    private FoundState? _found;
    private ulong _firstTicket;
    private uint _stored;
    private uint _refused;

    private enum Stage
    {
        Reading,
        Storing,
        Confirming,
    }

    private enum Extent
    {
        /// <summary>With the values, unless they are too large for an event.</summary>
        Small,

        /// <summary>Without the values.</summary>
        Summary,

        /// <summary>The owners of a large object differ, so it must be copied.</summary>
        Whole,
    }

    /// <summary>The options of a client's read, which gets a <see cref="GetResponse"/>; null for that of a page.</summary>
    public RequestOptions? Asked { get; init; }

    private int Majority => HistoryView.MajorityOf(view.Ring!);

    // The quorums of a command count among the ring's owners, whatever the N of the bucket is.
    private RequestOptions Options =>
        new(R: Majority, Mode: QuorumMode.Strict, Timeout: Asked?.Timeout) { IsCommand = true, IsForHistory = true };

    public override void Start(IActorContext context)
    {
        context.StartTimer(StatePlan.Patience, new StateRead(plan.Ticket, Events: null));
        Read(context);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GetResponse { Result.IsSuccess: false } failed when Asked is not null: Respond(context, failed); break;
            case GetResponse { Result.Error: { } error }: OnReadFailed(context, error); break;
            case GetResponse read: OnRead(context, read.Result.Value, read.Found!); break;
            case ReplicaMergeResponse done when _stage == Stage.Storing: OnStored(context, done); break;
            case StoreLate late when _stage == Stage.Storing && late.FirstTicket == _firstTicket: End(context, events: null); break;
            case GatewayOperationResponse barrier: OnBarrier(context, barrier.Result.ValueOrDefault); break;
            case StateRead: End(context, events: null); break;
            default: break; // A late response; ignore.
        }
    }

    private void Read(IActorContext context)
    {
        RequestOptions options = _extent switch
        {
            _ when Asked is not null => Options with { ObjectBytesMax = Asked.ObjectBytesMax, Part = Asked.Part },
            Extent.Small => Options with { ObjectBytesMax = view.Options.ValueBytesMax },
            Extent.Summary => Options with { WithoutValues = true, Part = Outline },
            _ => Options with { Part = Outline },
        };
        if (_failures == 0 && Math.Min(responsive, view.Ring!.OwnersPerPartition) is var owners && owners > Majority)
            options = options with { R = owners, Timeout = (view.Timeout / 4) + view.Ring.FarPatience };
        _stage = Stage.Reading;
        context.Send(view.GatewayOf(context, plan.Key), new GatewayGetRequest(_name, options, context.Self) { IsCommand = false });
    }

    private void OnReadFailed(IActorContext context, KvError error)
    {
        if (_extent == Extent.Small && error.Code is KvErrorCode.ObjectTooLarge or KvErrorCode.CollectionTooLarge)
            Widen(context, Extent.Summary);
        else if (_failures == 0 && responsive > Majority)
            Retry(context);
        else
            End(context, events: null);
    }

    private void OnRead(IActorContext context, EntrySnapshot entry, FoundState found)
    {
        (_entry, _found) = (entry, found);
        if (!found.IsCertain || !found.Plan.Key.Equals(plan.Key))
            End(context, events: null);
        else if (found.IsOnMajority)
            Confirm(context);
        else if (!found.Object.IsEmpty)
            Store(context, found);
        else if (view.WholeReads.TryEnter())
            Widen(context, Extent.Whole);
        else
            End(context, events: null);
    }

    private void Widen(IActorContext context, Extent extent)
    {
        _extent = extent;
        Read(context);
    }

    private void Store(IActorContext context, FoundState found)
    {
        (_stage, _firstTicket, _stored) = (Stage.Storing, _firstTicket + JointQuorum.RanksMax, 0);
        _refused = ~found.Plan.ReachableRanks();
        context.StartTimer(view.Timeout, new StoreLate(_firstTicket));
        foreach (int rank in Enumerable.Range(0, found.Plan.Targets.Count).Where(found.Plan.IsReachable))
        {
            var merge = new ReplicaMergeRequest(plan.Key, found.Object, _firstTicket + (ulong)rank, context.Self, found.Plan.Epoch);
            context.Send(found.Plan.ReplicaOf(rank), merge with { Source = found.Source });
        }
    }

    private void OnStored(IActorContext context, ReplicaMergeResponse done)
    {
        if (done.Ticket - _firstTicket >= (ulong)_found!.Plan.Targets.Count)
            return; // A response to an earlier attempt.
        uint owner = 1u << (int)(done.Ticket - _firstTicket);
        (_stored, _refused) = done.Outcome == ReplicaOutcome.Done ? (_stored | owner, _refused) : (_stored, _refused | owner);
        if (_found.Plan.Targets.Majorities.IsReachedBy(_stored))
            Confirm(context);
        else if (!_found.Plan.Targets.Majorities.CanBeReachedWithout(_refused))
            End(context, events: null);
    }

    private void Confirm(IActorContext context)
    {
        _stage = Stage.Confirming;
        if (_found!.Ballot == 0)
        {
            Deliver(context);
            return;
        }

        RequestOptions majority = Options with { W = Majority };
        var barrier = new GatewayOperationRequest(_name, CommandOperation.BarrierOf(_name.Name), majority, context.Self);
        context.Send(view.GatewayOf(context, plan.Key), barrier);
    }

    private void OnBarrier(IActorContext context, OperationResult? barrier)
    {
        ulong committed = barrier?.Seen.CounterOf(OrderBallot.Writer) ?? 0;
        if (barrier is null)
            End(context, events: null);
        else if (OrderBallot.TermOf(committed) == OrderBallot.TermOf(_found!.Ballot) && committed >= _found.Ballot)
            Deliver(context);
        else
            Retry(context);
    }

    private void Retry(IActorContext context)
    {
        if (++_failures < AttemptsMax)
            Read(context);
        else
            End(context, events: null);
    }

    private void Deliver(IActorContext context)
    {
        if (Asked is not null)
        {
            Respond(context, new GetResponse(_entry!));
            return;
        }

        Sibling[] values = [.. _entry!.Siblings.Where(value => !(value.ExpiresAt?.ToUnixTimeMilliseconds() <= plan.NowMillis))];

        // The merge of the replicas, and the JSON of a structured value, may be larger than any stored object.
        if (_extent != Extent.Small || values.Sum(static value => value.ValueBytes) > view.Options.ValueBytesMax)
            values = Array.ConvertAll(values, static value => value with { Value = default, OmittedBytes = value.ValueBytes });
        End(context, [StatePlan.EventOf(_name, values, _entry.Context)]);
    }

    private void End(IActorContext context, KeyEvent[]? events) =>
        Respond(context, Asked is null ? new StateRead(plan.Ticket, events) : new GetResponse(OrderErrors.ReadUnconfirmed()));

    private void Respond(IActorContext context, Message response)
    {
        if (_extent == Extent.Whole)
            view.WholeReads.Leave();
        context.Send(plan.ReplyTo, response);
        context.Stop();
    }

    private sealed record StoreLate(ulong FirstTicket) : Message;
}
