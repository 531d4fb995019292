using AkkaKv.Core.Raft;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Raft;

/// <summary>A client's call, as it is sent to the leader of one term.</summary>
/// <param name="First">See <see cref="RequestTable.Find"/>.</param>
/// <param name="Witnesses">See <see cref="Leader.BeginRead"/>.</param>
internal sealed record LogRequest(LogCall Call, LogRequestId Id, ulong Term, FirstSending? First, uint Witnesses);

internal enum LogOutcome : byte
{
    Done,

    /// <summary>The log has ended without the request.</summary>
    Sealed,

    Indeterminate,
}

/// <summary>A reply that waits for an entry, and for a round if it has changed nothing.</summary>
/// <param name="Bytes">For <see cref="LogOutcome.Done"/>: 1 if the request has changed its keys, else 0; and then their cells.</param>
internal sealed record HeldReply(LogRequest Request, LogOutcome Outcome, ReadOnlyMemory<byte> Bytes, long Index, ulong Round)
{
    public bool HasChanged => Bytes.Span is [1, ..];

    public List<Cell> Cells => Bytes.IsEmpty ? [] : Cell.Decode(Bytes[1..]);
}

/// <summary>Runs the requests of clients at one leader, as a node is to run commands.</summary>
internal sealed class LogService(LogWorld world, LogHost host, Leader leader)
{
    private readonly ulong _term = host.Member.Term;
    private readonly List<HeldReply> _held = [];

    // The entry that this pass is making.
    private readonly List<Cell> _changes = [];
    private readonly List<RequestOutcome> _outcomes = [];
    private bool _needsSync;
    private uint _sequence;

    public Leader Leader => leader;

    private RaftLog Log => host.Member.Log;

    /// <summary>Runs the requests of one pass in turn, and proposes their changes as one entry.</summary>
    public void RunAll(IEnumerable<LogRequest> requests)
    {
        foreach (LogRequest request in requests)
            OnRequest(request);
        if (_outcomes.Count > 0)
            leader.Propose(Cell.Encode(_changes), [.. _outcomes], _needsSync);
        _changes.Clear();
        _outcomes.Clear();
        _needsSync = false;
    }

    public void SendReplies()
    {
        foreach (HeldReply reply in _held.FindAll(IsReady))
        {
            _held.Remove(reply);
            LogClient client = reply.Request.Call.Client;
            world.Network.Send(host.Node.Number, client.Node, () => client.OnReply(host.Node.Number, reply));
        }
    }

    private void OnRequest(LogRequest request)
    {
        LogCall call = request.Call;
        (RequestVerdict verdict, long index, ReadOnlyMemory<byte> reply) =
            call.Writes ? leader.Requests.Find(request.Id, request.First) : default;
        switch (world.Mutation.Judges(verdict))
        {
            case RequestVerdict.Repeated:
                Hold(request, LogOutcome.Done, reply, index, world.Mutation.RepeatsWithoutRound ? 0 : leader.BeginRead());
                break;
            case RequestVerdict.Unknown:
                Hold(request, LogOutcome.Indeterminate, default, index: 0, round: 0);
                break;
            case RequestVerdict.New when Log.HasSeal && !(world.Mutation.ReadsPastSeal && !call.Writes):
                Hold(request, LogOutcome.Sealed, default, Log.Last.Index, round: 0);
                break;
            case RequestVerdict.New when !call.Writes || leader.TakesProposals:
                Run(request);
                break;
            default:
                break;
        }
    }

    private bool IsReady(HeldReply reply)
    {
        bool needsSync = reply.Request.Call.NeedsSync || reply.Outcome == LogOutcome.Sealed;
        bool isStored = (needsSync ? Log.Commit : leader.Acknowledged) >= reply.Index;
        return world.Mutation.Releases(host, reply, isStored, leader.ConfirmedRound >= reply.Round);
    }

    private void Run(LogRequest request)
    {
        (LogCall call, Cell[] newest) = (request.Call, [.. host.Node.Disk.Cells]);
        foreach (Cell cell in Log.Tail.SelectMany(static entry => Cell.Decode(entry.Body)).Concat(_changes))
            cell.MergeInto(newest);
        Cell[] found = [.. call.Keys.Select(key => newest[key] with { Key = key })];
        bool changes = call.Writes && (!call.OnlyIfEven || found[0].Value % 2 == 0);
        ulong ballot = OrderBallot.StartOf(_term) + ++_sequence;
        found = changes ? [.. found.Select(cell => new Cell(cell.Key, ballot, cell.Value + 1))] : found;
        var outcome = new RequestOutcome(request.Id, (byte[])[changes ? (byte)1 : (byte)0, .. Cell.Encode(found).Span]);
        if (changes)
        {
            _changes.AddRange(found);
            _outcomes.Add(outcome);
            _needsSync |= call.NeedsSync;
        }

        // A reply waits only for the entries that it has seen.
        long index = _changes.Exists(IsUsed) ? Log.Last.Index + 1
            : Log.Tail.LastOrDefault(entry => Cell.Decode(entry.Body).Exists(IsUsed))?.Id.Index ?? 0;
        if (call.Writes && (changes || !world.Mutation.ForgetsIdleRequests))
            leader.Requests.Add(outcome, new EntryId(_term, index));
        Hold(request, LogOutcome.Done, outcome.Reply, index, changes ? 0 : leader.BeginRead(request.Witnesses));

        bool IsUsed(Cell cell) => call.Keys.Contains(cell.Key);
    }

    // Before the leader's first entry is stored, a later leader may lack any entry of the tail.
    private void Hold(LogRequest request, LogOutcome outcome, ReadOnlyMemory<byte> cells, long index, ulong round) =>
        _held.Add(new(request, outcome, cells, Math.Max(index, leader.FirstIndex), round));
}
