using AkkaKv.Api;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>Remembers how the requests of one term have ended, so that none of them runs twice.</summary>
internal sealed class Outcomes(Leader leader, NewestState state, ulong term)
{
    // A larger reply is not stored. Its origin learns of an unknown outcome if it has to ask a later leader.
    private const int StoredReplyBytesMax = 64 << 10;

    // The stored reply of such a request. That of a refusal is empty, and no task has either.
    // Each term has its own array, by which it knows the replies that it has sent itself.
    private readonly ReadOnlyMemory<byte> _largeReply = new[] { byte.MaxValue };

    // Those of the next entry.
    private readonly List<RequestOutcome> _open = [];

    public bool HasOpen => _open.Count > 0;

    /// <summary>False for a task that does no harm if it runs twice.</summary>
    public static bool MustRunOnce(LeaderTask task) => task switch
    {
        ProgramTask or TransactionTask => true,
        RegisterTask register => !register.Request.IsRead,
        StepsTask steps => !Array.TrueForAll(steps.Steps, static step => step.Operation is null or CommandOperation { IsRead: true }),
        _ => false,
    };

    public static TaskEnd EndOf(ProgramState program, ReadOnlyMemory<byte> result) => new((byte[])[(byte)program, .. result.Span]);

    public RequestOutcome Of(LogRequestId request, in TaskEnd end) =>
        new(request, end.IsRefused ? default : end.Reply.Length > StoredReplyBytesMax ? _largeReply : end.Reply);

    /// <summary>Puts an outcome into the next entry, so that every later leader can repeat its reply.</summary>
    public void Log(RequestOutcome outcome)
    {
        (state.SeenIndex, state.HasWritten) = (state.OpenIndex, true);
        _open.Add(outcome);
        leader.Requests.Add(outcome, new EntryId(term, state.OpenIndex));
    }

    /// <summary>Keeps the outcome of a request that has written nothing, for this term. A late repetition then does not run.</summary>
    /// <param name="seenIndex">The entry for which its reply waits; 0 for none.</param>
    public void Remember(LogRequestId request, in TaskEnd end, long seenIndex) =>
        leader.Requests.Add(Of(request, end), new EntryId(term, seenIndex));

    /// <returns>With the verdict <see cref="RequestVerdict.Repeated"/>: the same end again, and the entry for which that waits.</returns>
    public (RequestVerdict Verdict, TaskEnd End, long Index) Find(LeaderRequest request)
    {
        (RequestVerdict verdict, long index, ReadOnlyMemory<byte> reply) = leader.Requests.Find(request.Id, request.First);
        if (reply.Equals(_largeReply))
            return (RequestVerdict.Answered, default, 0);
        if (verdict != RequestVerdict.Repeated || reply.Span.SequenceEqual(_largeReply.Span))
            return (verdict == RequestVerdict.Repeated ? RequestVerdict.Unknown : verdict, default, 0);
        KvError refusal = request.Task is TransactionTask ? TransactionErrors.Conflict : OrderErrors.NotBegun();
        return (verdict, reply.IsEmpty ? TaskEnd.Refusal(refusal) : new TaskEnd(reply), index);
    }

    /// <summary>Ends the next entry.</summary>
    public RequestOutcome[] TakeOpen()
    {
        RequestOutcome[] all = [.. _open];
        _open.Clear();
        return all;
    }
}
