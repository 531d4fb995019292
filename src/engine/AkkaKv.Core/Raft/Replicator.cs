using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>Brings the leader's log to the other members, and falls silent when they have it.</summary>
internal sealed class Replicator(MemberState state)
{
    /// <summary>The round of the next messages. It is above 0, which a response to an earlier term has.</summary>
    public ulong Round { get; private set; } = 1;

    private RaftLog Log => state.Log;

    private RaftOptions Options => state.Options;

    public ulong BeginRound() => ++Round;

    /// <summary>Follows <see cref="Progress.OnResponse"/>, and decides where the member continues.</summary>
    public void OnResponse(Progress progress, AppendResponse response)
    {
        if (response.ContinueAfter is { } after && response.Round >= progress.PlanRound && after.Index >= progress.Written)
            progress.BecomeReplicate(after, BeginRound());
        else if (progress.State == ProgressState.Snapshot && progress.Written >= progress.Snapshot.Last.Index)
            progress.BecomeReplicate(progress.Snapshot.Last, BeginRound());
    }

    /// <param name="read">Null when a compaction or a purge has taken the entries.</param>
    public void OnEntriesRead(Progress progress, ReadEntries request, EntriesRead? read)
    {
        if (progress.State != ProgressState.Read || progress.Sent.Index != request.After)
            return;
        if (read?.Previous == progress.Sent)
            SendEntries(progress, read.Entries);
        else
            BeginSnapshot(progress);
    }

    /// <summary>Sends the entries that a member lacks, as far as its window allows.</summary>
    public void SendEntries(Progress progress)
    {
        while (progress.State == ProgressState.Replicate && progress.Sent != Log.Last && progress.InFlightBytes < Options.InFlightBytesMax)
        {
            if (Log.Contains(progress.Sent))
            {
                SendEntries(progress, Log.After(progress.Sent.Index, Options.AppendBytesMax));
            }
            else if (progress.Sent.Index >= EntryId.StartIndex && progress.Sent.Index < Log.Base.Index)
            {
                progress.BecomeRead();
                state.Output.Add(new ReadEntries(progress.Member, progress.Sent.Index, Options.AppendBytesMax));
            }
            else
            {
                // The member lacks the start, or has committed entries that all voters have lost.
                BeginSnapshot(progress);
            }
        }
    }

    /// <summary>Repeats the request that a member may have missed. It sends no entries, because the member may only be slow.</summary>
    /// <remarks>It follows <see cref="SendEntries(Progress)"/>, which has checked an entry that the member itself has named.</remarks>
    public void Retry(Progress progress)
    {
        if (progress.State == ProgressState.Snapshot)
            Ask(progress, new SnapshotRequest(state.Term, Round, progress.Snapshot));
        else if (progress.State == ProgressState.Replicate && progress.Written < progress.Sent.Index)
            Ask(progress, new AppendRequest(state.Term, Round, progress.Sent, [], Log.Commit));
    }

    public void SendHeartbeat(Progress progress, bool needsResponse, Admission? admission, bool isBusy)
    {
        var heartbeat = new Heartbeat(state.Term, Round, progress.CommitSent = Log.Commit, needsResponse)
        {
            Admission = admission,
            IsBusy = isBusy,
        };
        if (needsResponse)
            Ask(progress, heartbeat);
        else
            state.Output.Send(progress.Member, heartbeat);
    }

    private void SendEntries(Progress progress, LogEntry[] entries)
    {
        Invariant.Require(entries[0].Id.Index == progress.Sent.Index + 1, "a request continues after its previous entry", entries[0].Id);
        Ask(progress, new AppendRequest(state.Term, Round, progress.Sent, entries, progress.CommitSent = Log.Commit));
        progress.OnSent(entries);
    }

    private void BeginSnapshot(Progress progress)
    {
        progress.BecomeSnapshot(Log.Applied, BeginRound());
        Retry(progress);
    }

    private void Ask(Progress progress, LeaderMessage request)
    {
        progress.SilentSince ??= state.Now;
        state.Output.Send(progress.Member, request);
    }
}
