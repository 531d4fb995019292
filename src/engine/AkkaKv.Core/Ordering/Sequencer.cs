using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>The work of a primary: a queue for each key that has operations.</summary>
/// <remarks>Invariant: all queues belong to the present term. It ends only when none is in use, and no batch awaits votes.</remarks>
internal sealed class Sequencer(PartitionView view, Election election)
{
    private readonly LinkedList<KeyQueue> _queues = [];
    private int _batched;

    public PartitionView View => view;

    public Election Election => election;

    public HoldTable Holds { get; } = new(view.Replica.UnderWayMax, view.Gateway.Limits.ValueBytesMax);

    /// <summary>The operations that have no response yet.</summary>
    public int UnderWay { get; private set; }

    /// <inheritdoc cref="Election.Term"/>
    public ulong Term => election.Term;

    /// <summary>The commands of pipelines that have reserved their keys, and wait for the decision of their node.</summary>
    public int Reserved { get; set; }

    public bool IsBusy => _queues.Count > 0;

    /// <summary>True when the operation would run before all that arrive later.</summary>
    public bool Admits(IActorContext context, OrderRequest request) =>
        Takes(context, request) && UnderWay < view.Replica.UnderWayMax && !Holds.Has(request.Key);

    /// <summary>A step of a batch as it runs here. Its sender may not know yet that the bucket was emptied.</summary>
    /// <returns>Null for one that is late, or has another term.</returns>
    /// <remarks>During a hand-over it waits for the end of the term. A search would find this primary again before that.</remarks>
    public OrderRequest? StepOf(IActorContext context, OrderRequest sent) =>
        Takes(context, sent) ? sent
        : sent.Key.IsStrong || Term == 0 || sent.Term != Term || context.Now >= sent.Deadline ? null
        : sent with { Key = view.Ring.Buckets.Current(sent.Key) };

    /// <summary>True when a read need not wait: no client can have seen what follows a waiting command of the key.</summary>
    public bool Confirms(StoreKey key, ulong term) =>
        Leads(term) && !Holds.IsHeld(key) && !(UnderWay > 0 && view.Loop.ByKey.TryGetValue(key, out KeyQueue? queue) && queue.IsPipelined);

    public void Add(IActorContext context, OrderRequest request)
    {
        if (Enqueue(context, request) is { } queue)
            Continue(context, queue);
    }

    public void Add(IActorContext context, OrderAdmitted admitted)
    {
        if (Enqueue(context, admitted.Request) is not { } queue)
            return;
        if (admitted.Request.Operation is not CommandOperation { IsRead: true })
            queue.LastPipelined = queue.Waiting.Count > 0 ? queue.Waiting[^1] : admitted.Request;
        if (admitted.IsLastOfKey)
            Continue(context, queue);
    }

    /// <summary>Lets an operation run that has passed the <see cref="Holds"/>.</summary>
    public void Submit(IActorContext context, OrderRequest request)
    {
        if (request.Operation is KeyAccess { Mode: AccessMode.OwnCopy } read && PeekOwnCopy(context, request) is { } value)
        {
            KvResult<AccessResult> done = read.Run(context, value);
            read.End(context, done.Error ?? (KvResult<OperationResult>)new OperationResult(TransactionCodec.Encode(done.Value.Reply)));
        }
        else if (Enqueue(context, request, hasPassed: true) is { } queue && request.Operation is not KeyAccess { IsFollowed: true })
        {
            Continue(context, queue);
        }
    }

    /// <summary>Lets an access join the batch of this turn, if its key has no queue and no owner is expected to refuse.</summary>
    public bool TrySubmitInBatch(IActorContext context, OrderRequest step, KeyAccess access)
    {
        // Only this partition's actor answers through a third node.
        if (!access.MayJoinBatch || step.Route.Via is not null
            || view is not { HasDirectMajority: true, OwnRank: >= 0, HasLargerBuckets: false } || view.Loop.Full.HasAnyOf(view)
            || !Takes(context, step) || UnderWay >= view.Replica.UnderWayMax || view.Loop.ByKey.ContainsKey(step.Key)
            || !election.TryUse(context)
            || StepWrite.TryBegin(context, this, step, access, view.Loop.Batches.NextTicket(context, view)) is not { } write)
            return false;
        view.Loop.Batches.Add(write);
        (UnderWay, _batched) = (UnderWay + 1, _batched + 1);
        return true;
    }

    public void OnBatchedEnded() => (UnderWay, _batched) = (UnderWay - 1, _batched - 1);

    /// <inheritdoc cref="KeyRequest.PeekOwnCopy"/>
    /// <remarks>A later step confirms it. So a script that takes one key after the other waits for no idle term's confirmation.</remarks>
    public HeldValue? PeekOwnCopy(IActorContext context, OrderRequest request)
    {
        if (!Leads(request.Term) || view.OwnRank < 0 || context.Now >= request.Deadline || view.Loop.ByKey.ContainsKey(request.Key)
            || view.Acceptor.Peek(context, request.Key, election.Term, view.Ring.Epoch) is not { IsPaged: false } own
            || election.IsBehind(OrderBallot.LatestOf(own.Seen)) || !own.Seen.HasRoomFor(OrderBallot.Writer, VersionVector.WritersMax))
            return null;
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        return new OrderedValue(view, election, request, own) { Key = request.Key, NowMillis = now };
    }

    private bool Takes(IActorContext context, OrderRequest request) =>
        Leads(request.Term) && context.Now < request.Deadline && view.Ring.Buckets.IsCurrent(request.Key);

    private KeyQueue? Enqueue(IActorContext context, OrderRequest request, bool hasPassed = false)
    {
        UnderWay++;
        bool isRetired = view.Ring.Buckets.IsRetired(request.Key);
        if (isRetired && !hasPassed)
            request = request with { Key = view.Ring.Buckets.Current(request.Key) };
        view.Loop.ByKey.TryGetValue(request.Key, out KeyQueue? queue);
        if (election.Term == 0 || request.Term != election.Term || context.Now >= request.Deadline || (isRetired && hasPassed))
        {
            Answer(context, request, error: null);
        }
        else if (request.Operation is CommandOperation { IsScript: true } && Holds.Has(request.Key))
        {
            Answer(context, request, TransactionErrors.Conflict);
        }
        else if (!hasPassed && (request.Operation is TransactionOperation || Holds.Has(request.Key)))
        {
            UnderWay--;
            Holds.Add(context, new HeldOrderRequest(this, request));
            return null;
        }
        else if (UnderWay > view.Replica.UnderWayMax)
        {
            context.Count(Counter.ShedRequests);
            Answer(context, request, NodeErrors.Busy(context.Self.Node.Name));
        }
        else if ((request.Operation as CommandOperation)?.RefusalForSizeIn(context.Store, request.Key) is { } tooLarge)
        {
            Answer(context, request, tooLarge);
        }
        else
        {
            queue ??= Open(request.Key);
            queue.Waiting.Add(request);
        }

        return queue;
    }

    public void OnVote(IActorContext context, OrderVoteResponse vote)
    {
        view.Loop.Full.OnVote(context, view, vote);
        if (view.Loop.ByRound.GetValueOrDefault(PartitionView.RoundOf(vote.Ticket)) is { } write && write.Partition == context.Self.Number)
        {
            Run(context, write, vote, static (write, context, vote) => write.OnVote(context, vote));
            return;
        }

        // That owner takes no further write until there is a new term.
        if (vote.Outcome == RegisterOutcome.Outbid && vote.Promised > election.Term)
            election.OnOutbid(context, vote.Promised);
        if (view.Loop.Batches.TryCount(context, vote.Ticket, vote))
            return;
        if (vote.Outcome is RegisterOutcome.DiskFull or RegisterOutcome.Unable && PartitionView.RankOf(vote.Ticket) == view.OwnRank)
            election.OnOwnWriteLost(context);
        view.Loop.Missed.OnVote(context, vote.Ticket, vote.Outcome == RegisterOutcome.Granted);
    }

    public static void OnCounted(IActorContext context, OrderedWrite write) =>
        Run(context, write, 0, static (write, context, _) => write.Continue(context));

    // A read of the own replica waits for the healed record.
    public void OnVoteLost(IActorContext context, StoreKey key)
    {
        view.Loop.Batches.OnVoteLost(context, key);
        if (view.Loop.ByKey.GetValueOrDefault(key)?.Write is { Round: { HasAskedOthers: true } or { Kind: VoteKind.Accept } } write)
            write.Fail(context, error: null);
    }

    public void OnView(IActorContext context, bool isNewRing)
    {
        foreach (KeyQueue queue in _queues.ToArray())
            Run(context, queue.Write, isNewRing, static (write, context, isNew) => write.OnView(context, isNew));
    }

    public void OnTick(IActorContext context)
    {
        if (!IsBusy)
            return;
        foreach (KeyQueue queue in _queues.ToArray())
        {
            if (queue.Waiting.Count > 0)
                DropLate(context, queue.Waiting);
            if (queue.Write is { } write)
                Run(context, write, 0, static (write, context, _) => write.OnTick(context));
            else
                Continue(context, queue);
        }
    }

    public void OnPageArrived(IActorContext context, StoreKey key)
    {
        if (!view.Loop.ByKey.TryGetValue(key, out KeyQueue? queue))
            return;
        queue.AwaitsPage = false;
        Continue(context, queue);
    }

    public void Resume(IActorContext context)
    {
        foreach (KeyQueue queue in _queues.ToArray())
            Continue(context, queue);
    }

    /// <summary>Sends the waiting operations to the next primary, once no key is in use.</summary>
    /// <remarks>A write of a pipeline fails if it is sent back after a later one has run. So a sound term finishes these first.</remarks>
    public bool TryClose(IActorContext context)
    {
        if (_batched > 0 || _queues.Any(static queue => queue.Write is not null)
            || (election.HandsOverByChoice && (Reserved > 0 || _queues.Any(static queue => queue.HoldsUpPipeline))))
            return false;
        foreach (OrderRequest request in _queues.SelectMany(static queue => queue.Waiting))
            Answer(context, request, error: null);
        foreach (KeyQueue queue in _queues)
            view.Loop.ByKey.Remove(queue.Key);
        _queues.Clear();
        Holds.Close(context);
        return true;
    }

    /// <summary>Brings a committed write to the remaining owners, and frees the values that it has masked.</summary>
    public void Spread(IActorContext context, VoteRound round, OperationBatch written)
    {
        ReadOnlyMemory<byte> bytes = round.Object;
        if (written.Lone.IsEmpty && Layers.Committed(written.Set) is var committed && committed != written.Set)
        {
            bytes = PageStore.EncodeChange(context, written.Set, committed);
            view.Ask(context, view.All, round.RequestOf(context) with { Object = bytes, Ticket = view.NextRound(context) });
        }

        Accept accept = round.Request with { Object = bytes };
        view.Loop.Missed.Add(context, view, view.Ring, accept, round.Failed, silent: view.All & ~round.Granted & ~round.Failed);
        if (view.HasLargerBuckets && written.Set.Intent.IsEmpty)
            FurtherCopy.SendAll(context, view, round.Key, bytes);
    }

    public void End(IActorContext context, KeyQueue queue)
    {
        view.Loop.ByRound.Remove(queue.Write!.Round.Ticket);
        view.Loop.Writes.End(queue.Write);
        queue.Write = null;
        Continue(context, queue);
    }

    public void DropLate(IActorContext context, List<OrderRequest> requests)
    {
        foreach (OrderRequest late in requests.Where(request => context.Now >= request.Deadline))
            Answer(context, late, OrderErrors.NotBegun());
        requests.RemoveAll(request => context.Now >= request.Deadline);
    }

    /// <param name="error">Null sends the operation to the next primary.</param>
    public void Answer(IActorContext context, OrderRequest request, KvError? error)
    {
        UnderWay--;
        Respond(context, request, error is null ? default(KvResult<OperationResult>?) : (KvResult<OperationResult>)error);
    }

    public void Answer(IActorContext context, OrderRequest request, KvResult<OperationResult> result)
    {
        UnderWay--;
        if (request.Operation is CommandOperation command && result.ValueOrDefault is { } done)
            result = command.Bounded(done);
        Respond(context, request, result);
    }

    /// <param name="result">As in <see cref="OrderResponse"/>.</param>
    public void Respond(IActorContext context, OrderRequest request, KvResult<OperationResult>? result)
    {
        if (request.Operation is KeyAccess access)
            access.End(context, result);
        else if (ReferenceEquals(result?.Error, TransactionErrors.Unsettled)
            && request.Operation is not CommandOperation { IsScript: true })
            Holds.TakeBack(context, new HeldOrderRequest(this, request));
        else if (request is { Operation: CommandOperation or WriteOperation, Route.Via: null }
            && result?.ValueOrDefault is { Reply.Length: <= CommandDone.ReplyBytesMax } done && !Holds.Has(request.Key))
            view.Loop.Answer(context, request, done);
        else
            Holds.Respond(context, request.Key, request.Back(context.Self), request.ResponseOf(context, result));
    }

    private KeyQueue Open(StoreKey key)
    {
        KeyQueue queue = view.Loop.Queues.Take();
        view.Loop.ByKey.Add(queue.Key = key, queue);
        _queues.AddLast(queue.Place);
        return queue;
    }

    public bool Leads(ulong term) => term > 0 && term == election.Term && !election.IsHandingOver;

    // Any step of a write may meet a damaged page.
    private static void Run<T>(IActorContext context, OrderedWrite? write, T input, Action<OrderedWrite, IActorContext, T> step)
    {
        try
        {
            if (write is not null)
                step(write, context, input);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            write!.Fail(context, StrongErrors.CannotVote(context.Self.Node.Name));
        }
    }

    // The next tick looks again. A write keeps half of its time, so it is slowed and never refused.
    private bool AwaitsEvictions(IActorContext context, KeyQueue queue) =>
        context.Store.Eviction?.Slows(queue.Key) is true && !election.IsHandingOver
        && queue.Waiting[0].Operation is CommandOperation { IsRead: false, Deletes: false } or WriteOperation { Content.IsTombstone: false }
            or StepAccess { Request.Step.Verb: TransactionVerb.Execute or TransactionVerb.Commit, IsReadingStep: false }
        && queue.Waiting[0].Deadline - context.Now > view.Gateway.Timeout / 2;

    private void Continue(IActorContext context, KeyQueue queue)
    {
        // A write may end within its first step. Recursion would then be as deep as the queue is long.
        if (queue.IsStarting)
            return;
        queue.IsStarting = true;
        while (queue is { Write: null, Waiting.Count: > 0, AwaitsPage: false } && view.OwnRank >= 0 && !AwaitsEvictions(context, queue)
            && (!election.IsHandingOver || (election.HandsOverByChoice && queue.HoldsUpPipeline)) && election.TryUse(context))
        {
            queue.Write = view.Loop.Writes.Take();
            queue.Write.Take(context, view, election, this, queue);
            Run(context, queue.Write, 0, static (write, context, _) => write.Begin(context));
        }

        // A queue that has ended has no place, and its key may have a new one by now.
        queue.IsStarting = false;
        if (queue is { Write: null, Waiting.Count: 0 } && queue.Place.List is not null)
        {
            _queues.Remove(queue.Place);
            view.Loop.ByKey.Remove(queue.Key);
            view.Loop.Queues.End(queue);
        }
    }
}
