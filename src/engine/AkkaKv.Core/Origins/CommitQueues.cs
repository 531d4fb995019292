using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>An attempt that has waited for a running transaction, from its first request to its last response.</summary>
internal sealed class QueuedAttempt(TransactionRequest first, TimeSpan arrivedAt)
{
    public TransactionAttempt Attempt { get; } = first.Attempt;

    public TimeSpan ArrivedAt => arrivedAt;

    /// <summary>Its request without a response; null while its client works, and after its end.</summary>
    public TransactionRequest? Request { get; set; } = first;

    /// <summary>The commit in which it has had its turn; null before that.</summary>
    public SharedCommit? Commit { get; set; }

    /// <summary>The error for its next request, if that commit has aborted while its client worked.</summary>
    public KvError? Failure { get; set; }

    public void Respond(IActorContext context, TransactionResponse response)
    {
        if (Request is not null)
            context.Send(Request.ReplyTo, response);
        Request = null;
    }
}

/// <summary>The attempts that wait for one running transaction, in the order of their arrival.</summary>
/// <param name="Keys">Those by which they find it.</param>
/// <param name="Options">Those of all.</param>
internal sealed record CommitQueue(List<EntryKey> Keys, RequestOptions Options, List<QueuedAttempt> Waiting, TimeSpan OpenedAt)
{
    /// <summary>The pause after the transaction; null for none.</summary>
    public Gathering? Gathering { get; set; }
}

/// <summary>Lets the attempts that need a key of a transaction in several groups wait here, and then share a commit.</summary>
/// <remarks>
/// Such a transaction holds its keys until all groups have synced. At the leaders the others would commit one by one, with a sync each.
/// Invariant: a waiting attempt holds no key, so it is in no deadlock.
/// </remarks>
internal sealed class CommitQueues(ClientTransactions all)
{
    private const int SharersMax = 64;

    private readonly Dictionary<EntryKey, CommitQueue> _byKey = [];
    private readonly Dictionary<ulong, QueuedAttempt> _byNumber = [];

    // The queues whose transactions have ended within this handler. The first one is being served.
    private readonly Queue<CommitQueue> _due = new();

    public int Count => _byNumber.Count;

    public QueuedAttempt? Find(ulong number) => _byNumber.Count > 0 ? _byNumber.GetValueOrDefault(number) : null;

    /// <summary>Lets later attempts wait for a transaction, until <see cref="OnEnded"/>.</summary>
    /// <returns>Null for one that shares no commit.</returns>
    public CommitQueue? Open(IActorContext context, TransactionAttempt attempt) =>
        MayShare(attempt) ? Open(context, attempt.Keys, attempt.Options, []) : null;

    /// <returns>False when the attempt should begin now.</returns>
    public bool TryAdd(IActorContext context, TransactionRequest first)
    {
        TransactionAttempt attempt = first.Attempt;
        if (_byKey.Count == 0 || first.Action != TransactionAction.Begin || !MayShare(attempt))
            return false;
        foreach (EntryKey key in attempt.Keys)
        {
            if (!_byKey.TryGetValue(key, out CommitQueue? queue) || queue.Options != attempt.Options)
                continue;
            queue.Waiting.Add(new QueuedAttempt(first, context.Now));
            _byNumber.Add(attempt.Number, queue.Waiting[^1]);
            queue.Gathering?.OnArrival(context, queue.Waiting.Count);
            return true;
        }

        return false;
    }

    public void OnRequest(IActorContext context, QueuedAttempt queued, TransactionRequest request)
    {
        Invariant.Require(queued is { Request: null, Commit: not null }, "an attempt asks only in its turn", request.Attempt.Number);
        queued.Request = request;
        if (queued.Failure is { } failure)
            End(context, queued, new TransactionResponse(failure));
        else
            queued.Commit.OnRequest(context);
    }

    public void OnAborted(IActorContext context, QueuedAttempt queued)
    {
        if (queued is { Commit: { } commit, Failure: null })
            commit.OnAborted(context, queued);
        if (queued.Commit is null || queued.Failure is not null)
            End(context, queued, new TransactionResponse(TransactionErrors.Conflict));
    }

    /// <summary>An attempt waits here for as long as it would wait at a leader.</summary>
    public void OnTick(IActorContext context, CommitQueue queue)
    {
        int late = 0;
        while (late < queue.Waiting.Count && context.Now - queue.Waiting[late].ArrivedAt > all.Calls.View.Options.Timeout)
            End(context, queue.Waiting[late++], new TransactionResponse(TransactionErrors.Conflict));
        queue.Waiting.RemoveRange(0, late);
    }

    /// <summary>Gives an attempt its last response.</summary>
    public void End(IActorContext context, QueuedAttempt queued, TransactionResponse response)
    {
        _byNumber.Remove(queued.Attempt.Number);
        queued.Respond(context, response);
    }

    /// <summary>A transaction has its outcome, so the first of those that have waited for it begin.</summary>
    /// <param name="committed">The attempts that it has committed.</param>
    public void OnEnded(IActorContext context, CommitQueue queue, int committed)
    {
        // Attempts that are older than the transaction were left over, so more would not fit the next one either.
        int clients = committed + queue.Waiting.Count;
        if (committed > 0 && clients <= SharersMax && !(queue.Waiting is [var first, ..] && first.ArrivedAt <= queue.OpenedAt))
            queue.Gathering = Gathering.Begin(context, clients, context.Now - queue.OpenedAt, then => Close(then, queue));
        if (queue.Gathering is null)
            Close(context, queue);
    }

    /// <seealso cref="GroupParts.IsOfSeveralClients"/>
    private static bool MayShare(TransactionAttempt attempt) =>
        attempt.MayShare && !attempt.Keys.Any(static key => StrongNames.IsStrong(key.Bucket));

    private void Close(IActorContext context, CommitQueue queue)
    {
        queue.Keys.ForEach(key => _byKey.Remove(key));

        // A commit may end within its beginning, as for an invalid key. A long queue of these must not deepen the stack.
        _due.Enqueue(queue);
        if (_due.Count > 1)
            return;
        for (; _due.TryPeek(out CommitQueue? next); _due.Dequeue())
            Serve(context, next);
    }

    private CommitQueue Open(IActorContext context, IReadOnlyCollection<EntryKey> keys, RequestOptions options, List<QueuedAttempt> waiting)
    {
        var queue = new CommitQueue(new List<EntryKey>(keys.Count), options, waiting, context.Now);
        foreach (EntryKey key in keys)
        {
            if (_byKey.TryAdd(key, queue))
                queue.Keys.Add(key);
        }

        return queue;
    }

    private void Serve(IActorContext context, CommitQueue ended)
    {
        List<QueuedAttempt> waiting = ended.Waiting;
        waiting.RemoveAll(static one => one.Request is null);
        if (waiting is [var only])
        {
            _byNumber.Remove(only.Attempt.Number);
            all.RunHere(context, only.Request!);
        }
        else if (waiting.Count > 1)
        {
            (HashSet<EntryKey> keys, int count) = ([], 0);
            while (count < Math.Min(waiting.Count, SharersMax) && keys.Count < TransactionLimits.SharedKeysMax)
                keys.UnionWith(waiting[count++].Attempt.Keys);
            new SharedCommit(all, waiting[..count], Open(context, keys, ended.Options, waiting[count..])).Begin(context);
        }
    }
}
