using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The writes of clients at one replica. Each gets a dot, changes the staged set, and is answered when that is durable.</summary>
internal sealed class ReplicaPuts(
    ReplicaOptions options,
    RequestBound bound,
    DotAllocator dots,
    StagedRecords<SiblingSet, ReplicaChange> records,
    ReplicaPages pages,
    RingFence fence)
{
    // Counts the reads and scans that may have missed a staged write.
    private uint _lookups;

    /// <summary>An owner that has lost its copies may be looking for them.</summary>
    /// <param name="key">Null for any key.</param>
    public void OnLookup(StoreKey? key) => _lookups += key is null || records.IsChanging(key) ? 1u : 0;

    /// <summary>Takes a client's write, which waits while there are no dots.</summary>
    public void Take(IActorContext context, ReplicaPutRequest put)
    {
        if (dots.IsEmpty)
            dots.Wait(context, put);
        else
            records.Change(context, put.Key, new ReplicaChange.Put(put));
    }

    public void OnDotsReserved(IActorContext context, StoreReserveDotsResponse reserved)
    {
        bool isDone = dots.OnReserved(reserved);

        // Writes left over once the new block is used up request another.
        for (int left = dots.Waiting; left > 0; left--)
        {
            ReplicaPutRequest put = dots.Next();
            if (isDone)
                Take(context, put);
            else
                Refuse(context, put, ReplicaOutcomes.OfReservation(reserved.Outcome));
        }
    }

    public void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Put change)
    {
        ReplicaPutRequest put = change.Request;
        SiblingSet staged = work.Staged!;
        if (dots.IsEmpty)
        {
            // Other writes took the last dots while this one waited for its set.
            dots.Wait(context, put);
            return;
        }

        Dot? early = dots.PeekEarly(staged, put);
        Dot dot = early ?? PutRules.CopyDotOf(context, staged, put) ?? dots.Peek();
        if (PutRules.RefusalOf(staged, put, dot) is { } refusal)
        {
            Refuse(context, put, refusal);
            return;
        }

        // With the long counter of a copy in each position, a full list would exceed its limit.
        if (dot.Writer == CopyDots.Writer)
            put = put with { PositionDot = dots.Peek() };

        // A write also replaces what no reader can see, because nothing is lost with it: tombstones and expired values.
        // By a clock that is far ahead, valid values would have expired.
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        SiblingSet visible = staged.WithoutHidden(put.IsClockAhead ? 0 : now);
        put = put.In(fence.Buckets);
        WriteEffect? effect = staged.IsPaged
            ? pages.Deferred.EffectOf(context, work, change, Later(staged, visible, put, dot, now, RecentTimes.Of(context)))
            : PutRules.EffectOf(staged, visible, put, dot, now, options, RecentTimes.Of(context));
        if (effect is not var (changed, siblings, results, error))
            return;
        if (error is not null)
        {
            bound.Leave();
            context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, ReplicaOutcome.StructureRefused) with { Refusal = error });
            return;
        }

        bool tooMany = siblings > options.SiblingsMax || (siblings > 1 && changed.BytesOf(dot.Writer) > options.ShareBytesMax);
        ReadOnlyMemory<byte> encoded = tooMany ? default : ReplicaPages.EncodeChange(context, staged, changed, put);
        if (tooMany || (siblings > 1 && encoded.Length > options.ObjectBytesMax))
        {
            Refuse(context, put, ReplicaOutcome.TooManySiblings, visible.WithoutEntries().Count + (visible.HasPaths ? 1 : 0));
            return;
        }

        dots.Take();
        if (put.LastWriteWins && !put.Content.IsTombstone && results.IsEmpty)
            context.Count(Counter.SiblingsDiscarded, visible.WithoutEntries().CountUnseenBy(put.Context));
        change.Response = new ReplicaPutResponse(put.Ticket, ReplicaOutcome.Done, dot, encoded, changed.Seen, siblings)
        {
            Results = results,
        };
        if (early is not null && work.WritesUnderWay == 0 && context.Store.HasRoomFor(encoded.Length))
        {
            change.LeftAtLookups = _lookups;
            context.Send(put.ReplyTo, new ReplicaPutStaged(put.Ticket, encoded, VersionHash.Of(staged)));
        }

        ReplacedStrings.Note(context, work.Key, staged, changed);
        records.Write(context, work, changed, encoded, change);
    }

    public void Finish(IActorContext context, ReplicaChange.Put put, ReplicaOutcome outcome)
    {
        if (put.Response is { } response && outcome == ReplicaOutcome.Done)
        {
            bound.Leave();
            bool wasMissed = put.LeftAtLookups is { } lookups && lookups != _lookups;
            context.Send(put.Request.ReplyTo, wasMissed ? response with { WasMissed = true } : response);
        }
        else if (put.LeftAtLookups is not null)
        {
            // Copies have left before the store refused the write, so it may appear, and its dot must not be used again.
            dots.RetireEarlyWriter();
            Refuse(context, put.Request, outcome == ReplicaOutcome.StoreFailed ? outcome : ReplicaOutcome.BusyUnsure);
        }
        else
        {
            Refuse(context, put.Request, outcome);
        }
    }

    // A method of its own, so that small values allocate no closure.
    private Func<WriteEffect> Later(SiblingSet staged, SiblingSet visible, ReplicaPutRequest put, Dot dot, long now, RecentTimes recent) =>
        () => PutRules.EffectOf(staged, visible, put, dot, now, options, recent);

    private void Refuse(IActorContext context, ReplicaPutRequest put, ReplicaOutcome outcome, int siblings = 0)
    {
        bound.Leave();
        context.Send(put.ReplyTo, ReplicaPutResponse.Refused(put.Ticket, outcome, siblings));
    }
}
