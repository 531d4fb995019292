namespace AkkaKv.Core.Raft;

/// <summary>The name of a request that may change keys. It stays the same when the request is sent again.</summary>
/// <param name="Origin">One event loop of one process.</param>
/// <param name="Number">Rises with each request of that origin.</param>
/// <param name="DoneBelow">The origin waits for no request with a lower number, so their replies may be forgotten.</param>
public readonly record struct LogRequestId(ulong Origin, ulong Number, ulong DoneBelow);

/// <summary>A request that has run. The host bounds the size of its reply.</summary>
internal readonly record struct RequestOutcome(LogRequestId Request, ReadOnlyMemory<byte> Reply);

/// <summary>What bounds the entries in which a repeated request can be: none has an earlier term, and all follow this commit.</summary>
/// <param name="Term">That for which the request was first sent. A leader runs a request only in the term that it names.</param>
/// <param name="Commit">A commit index that its origin knew before that.</param>
public readonly record struct FirstSending(ulong Term, long Commit);

internal enum RequestVerdict : byte
{
    /// <summary>The leader's log lacks the request, so it may run.</summary>
    New,

    /// <summary>The request has run. Its reply leaves when its index is committed.</summary>
    Repeated,

    /// <summary>It has run in this term, with a reply too large to store. A response to its repetition could overtake that reply.</summary>
    Answered,

    /// <summary>Its origin no longer waits. It must not run, because it could overtake a later request.</summary>
    Abandoned,

    /// <summary>The table does not reach back far enough. The request must not run, and its outcome is indeterminate.</summary>
    Unknown,
}

/// <summary>The replies for which origins may still ask, so that a repeated request runs once (Ongaro 2014, 6.3).</summary>
/// <remarks>
/// Invariant: the table has each request of the entries after its beginning, unless its origin has abandoned it or was forgotten. It is
/// only in memory, so it begins again after a restart and after a snapshot.
/// </remarks>
/// <param name="completeAfter">The last entry before its beginning.</param>
internal sealed class RequestTable(EntryId completeAfter)
{
    /// <summary>Each start of a node adds an origin for each event loop. Past this number, the one that was silent longest goes.</summary>
    public const int OriginsMax = 4096;

    private readonly SortedDictionary<ulong, Origin> _origins = [];

    // The number of outcomes so far, which orders the origins by their last request.
    private long _arrivals;

    // The highest term in which a forgotten origin had a request; 0 for none.
    private ulong _forgottenTerm;

    /// <param name="first">Null when the request is sent for the first time. The host drops such a request after its deadline.</param>
    public (RequestVerdict Verdict, long Index, ReadOnlyMemory<byte> Reply) Find(LogRequestId request, FirstSending? first)
    {
        Origin? origin = _origins.GetValueOrDefault(request.Origin);
        if (request.Number < origin?.DoneBelow)
            return (RequestVerdict.Abandoned, 0, default);
        if (origin is not null && origin.Replies.TryGetValue(request.Number, out (long Index, ReadOnlyMemory<byte> Reply) done))
            return (RequestVerdict.Repeated, done.Index, done.Reply);
        bool isCovered = first is not var (term, commit)
            || (term > _forgottenTerm && (!completeAfter.IsEntry || term > completeAfter.Term || commit >= completeAfter.Index));
        return (isCovered ? RequestVerdict.New : RequestVerdict.Unknown, 0, default);
    }

    public void Add(LogEntry entry)
    {
        foreach (RequestOutcome outcome in entry.Outcomes)
            Add(outcome, entry.Id);
    }

    /// <param name="entry">The one with its changes. Without any: the leader's term, and the last index that it has seen.</param>
    public void Add(RequestOutcome outcome, EntryId entry)
    {
        (ulong name, ulong number, ulong doneBelow) = outcome.Request;
        if (!_origins.TryGetValue(name, out Origin? origin))
        {
            if (_origins.Count == OriginsMax)
                ForgetOldest();
            _origins.Add(name, origin = new Origin());
        }

        (origin.DoneBelow, origin.Last) = (Math.Max(origin.DoneBelow, doneBelow), (++_arrivals, entry.Term));
        if (origin.Replies.TryAdd(number, (entry.Index, outcome.Reply)))
            origin.Numbers.Enqueue(number);
        while (origin.Numbers.TryPeek(out ulong oldest) && oldest < origin.DoneBelow)
            origin.Replies.Remove(origin.Numbers.Dequeue());
    }

    public RequestTable Copy()
    {
        var copy = new RequestTable(completeAfter) { _arrivals = _arrivals, _forgottenTerm = _forgottenTerm };
        foreach ((ulong name, Origin origin) in _origins)
        {
            var same = new Origin { DoneBelow = origin.DoneBelow, Last = origin.Last };
            foreach (ulong number in origin.Numbers)
            {
                same.Numbers.Enqueue(number);
                same.Replies.Add(number, origin.Replies[number]);
            }

            copy._origins.Add(name, same);
        }

        return copy;
    }

    private void ForgetOldest()
    {
        (ulong name, Origin oldest) = _origins.MinBy(static one => one.Value.Last.Arrival);
        _forgottenTerm = Math.Max(_forgottenTerm, oldest.Last.Term);
        _origins.Remove(name);
    }

    private sealed class Origin
    {
        public Dictionary<ulong, (long Index, ReadOnlyMemory<byte> Reply)> Replies { get; } = [];

        /// <summary>The keys of the replies in the order of their arrival, which is nearly that of the numbers.</summary>
        public Queue<ulong> Numbers { get; } = new();

        public ulong DoneBelow { get; set; }

        public (long Arrival, ulong Term) Last { get; set; }
    }
}
