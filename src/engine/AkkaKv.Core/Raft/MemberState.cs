using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>What a member has in each of its roles.</summary>
/// <remarks>Invariant: the term never falls, and no entry of the log has a higher one.</remarks>
internal sealed class MemberState
{
    private ulong _incarnation;
    private HardState _hard;
    private bool _isForgetful;

    public MemberState(RaftOptions options, StoredLog stored, ulong incarnation)
    {
        options.Require();
        (Options, _hard, _incarnation, Reachable) = (options, stored.State, incarnation, options.SelfMask);
        (Log, Requests) = (new RaftLog(stored, Output), new RequestTable(stored.Applied.Last));
        Invariant.Require(Log.Last.Term <= Term, "a term is stored before its entries", Log.Last);

        // A start is synced before any entry follows it.
        _isForgetful = stored.IsForgetful && IsVoter && Log.HasStart;

        // Later writes must not make the stored log look sound.
        if (IsRecovering)
            Output.Save(_hard);
    }

    public RaftOptions Options { get; set; }

    public RaftOutput Output { get; } = new();

    public RaftLog Log { get; }

    /// <summary>Has the requests of the applied entries.</summary>
    public RequestTable Requests { get; private set; }

    /// <summary>The monotonic time of the host's latest call.</summary>
    public TimeSpan Now { get; set; }

    /// <summary>The members that the node's failure detector trusts, and always this one. No message goes to the others.</summary>
    public uint Reachable { get; set; }

    public ulong Term => _hard.Term;

    public bool IsRecovering => _hard.IsRecovering;

    public bool IsVoter => Options.Self < Options.Voters;

    public Responder Responder => new(_incarnation, IsRecovering) { IsForgetful = _isForgetful };

    public bool Reaches(int member) => (Reachable & (1u << member)) != 0;

    public void RaiseTerm(ulong term)
    {
        Invariant.Require(term > Term, "a term only rises", term);
        Output.Save(_hard = _hard with { Term = term });
    }

    // A leader believes a process that was once sound, so the member continues as a new one.
    public void BeginRecovery()
    {
        _incarnation += 2;
        Output.Save(_hard = _hard with { IsRecovering = true });
    }

    public void EndRecovery()
    {
        _isForgetful = false;
        if (IsRecovering)
            Output.Save(_hard = _hard with { IsRecovering = false });
    }

    /// <summary>The state has got a prefix without its entries, so the requests of that prefix are unknown.</summary>
    public void ResetLog(LogPrefix prefix)
    {
        Invariant.Require(prefix.Last.Term <= Term, "a term is stored before its entries", prefix);
        Log.Reset(prefix);
        Requests = new RequestTable(prefix.Last);
    }

    public void ApplyUpTo(long index)
    {
        while (Log.Applied.Last.Index < index && Log.ApplyNext() is { } entry)
            Requests.Add(entry);
    }

    public void SendToVoters(RaftMessage message)
    {
        for (int member = 0; member < Options.Voters; member++)
        {
            if (member != Options.Self && Reaches(member))
                Output.Send(member, message);
        }
    }
}
