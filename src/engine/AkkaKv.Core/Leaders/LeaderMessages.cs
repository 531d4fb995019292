using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>A task for the leader of a log. It may be sent again under the same id, and still runs at most once.</summary>
/// <param name="Term">It runs only in this term. 0 never runs, and only asks for the leader.</param>
public sealed record LeaderRequest(LogName Log, ulong Term, LogRequestId Id, LeaderTask Task)
{
    /// <summary>Null when it is sent for the first time.</summary>
    public FirstSending? First { get; init; }

    /// <summary>How long it may wait at the leader before it begins.</summary>
    public TimeSpan TimeLeft { get; init; }

    /// <summary>The leader first merges so many copies of each key, and at least a majority; 0 if the bucket alone decides that.</summary>
    public int R { get; init; }

    /// <summary>The owners that must store its changes before the response; 0 for a majority.</summary>
    public int W { get; init; }

    /// <summary>These owners must also include a majority of each datacenter.</summary>
    public bool NeedsEachDatacenter { get; init; }

    /// <summary>The origin is a voter that had this term when it sent the request, and was not recovering.</summary>
    public bool IsWitness { get; init; }
}

/// <summary>The requests of one turn for the <see cref="ActorRole.Groups"/> actor of one node.</summary>
public sealed record LeaderRequests(LeaderRequest[] Requests, Address ReplyTo) : Message;

/// <summary>What has become of one sending of a request. The numbers travel between nodes.</summary>
public enum LeaderOutcome : byte
{
    /// <summary>The request has run, and all that it has written and seen is committed.</summary>
    Done = 0,

    /// <summary>The request has had no effect, and never will. The response has the error.</summary>
    Refused = 1,

    /// <summary>The leader has the request, and a further response follows. Only a repetition gets this.</summary>
    Pending = 2,

    /// <summary>The receiver does not lead in the request's term. This sending has not run; an earlier one may have.</summary>
    NotLeader = 3,

    /// <summary>The leader's term has ended after it had run the request. A later leader knows whether that is committed.</summary>
    Deposed = 4,

    /// <summary>The log has a committed seal. No sending has run, and none will. The request needs the groups of a newer ring.</summary>
    /// <remarks>With the term 0 it is from no leader, and speaks only for this sending. A later one may have overtaken that.</remarks>
    Sealed = 5,

    /// <summary>The request may have run, and no leader can find that out or repeat its reply.</summary>
    Unknown = 6,

    /// <summary>As <see cref="NotLeader"/>, and the receiver reaches no majority of the voters.</summary>
    CutOff = 7,
}

/// <param name="Number">That of the request's id.</param>
/// <param name="Term">
/// The term of the sender. With <see cref="LeaderOutcome.Done"/> and <see cref="LeaderOutcome.Refused"/>: that of the request.
/// </param>
public readonly record struct LeaderResponse(ulong Number, LeaderOutcome Outcome, ulong Term)
{
    /// <summary>With <see cref="LeaderOutcome.Done"/>. Each <see cref="LeaderTask"/> names its form.</summary>
    public ReadOnlyMemory<byte> Reply { get; init; }

    /// <summary>With <see cref="LeaderOutcome.Refused"/>, and for the step at which a <see cref="PipelineTask"/> has stopped.</summary>
    public KvError? Error { get; init; }

    /// <summary>With <see cref="LeaderOutcome.NotLeader"/>: the leader of <see cref="Term"/>; null when the sender knows none.</summary>
    public NodeId? Leader { get; init; }

    /// <summary>A commit index of the log, for <see cref="FirstSending.Commit"/>.</summary>
    public long Commit { get; init; }
}

/// <summary>The responses of one pass for one origin.</summary>
/// <param name="Origin">That of the requests' ids. An origin ignores the responses to an earlier process.</param>
public sealed record LeaderResponses(ulong Origin, LeaderResponse[] Responses) : Message;

/// <summary>From a member to the origins of its own node, whenever its term or its leader changes.</summary>
/// <param name="Leader">Null when it knows none.</param>
internal sealed record LeaderChanged(LogName Log, ulong Term, NodeId? Leader) : Message;

/// <summary>A leader holds a key for a blocked client. It is sent to the transaction's coordinator.</summary>
/// <param name="Step">The position in its <see cref="BlockTask"/> of the step that has a reply now.</param>
/// <param name="Term">The hold lasts at most for this term.</param>
public sealed record ClientWoken(ulong Transaction, LogName Log, ulong Term, int Step) : Message;

/// <summary>
/// A leader has a prepare whose coordinator is silent. It repeats this to the first origin of its node until that is settled.
/// </summary>
/// <param name="Participants">Without the groups whose voters are all declared dead.</param>
/// <param name="HasLostGroup">The transaction has such a group.</param>
internal sealed record PrepareAbandoned(TransactionId Transaction, LogAddress[] Participants, bool HasLostGroup) : Message;
