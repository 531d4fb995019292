using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Origins;

/// <summary>How a call has ended. Only after <see cref="Done"/> and <see cref="Unknown"/> may it have an effect.</summary>
internal enum CallOutcome : byte
{
    /// <summary>It has not ended.</summary>
    Open,

    /// <summary>The call has the leader's reply.</summary>
    Done,

    /// <summary>The leader has refused it, or no majority of the voters is reachable.</summary>
    Refused,

    /// <summary>No leader has begun it in time, or one that changes nothing has had no reply.</summary>
    Late,

    /// <summary>Its log has ended. Unless the call settles a prepare, this node has the ring of the successor.</summary>
    Sealed,

    /// <summary>A write may have run.</summary>
    Unknown,
}

/// <summary>The owners that must store the changes of a call.</summary>
/// <param name="W">0 for a majority.</param>
internal readonly record struct WriteHolders(int W, bool NeedsEachDatacenter);

/// <summary>One task for the leader of a log, from its first sending to its outcome.</summary>
/// <param name="ended">Is called once, and never within the call of a method that its owner has made.</param>
internal sealed class LeaderCall(LeaderTask task, Action<IActorContext, LeaderCall> ended)
{
    public LeaderTask Task => task;

    /// <summary>Makes the task of each sending, if that depends on the time; else null.</summary>
    public Func<IActorContext, LeaderTask>? TaskAt { get; init; }

    public Action<IActorContext, LeaderCall> Ended => ended;

    /// <summary>It may change keys, and must not run twice.</summary>
    public bool Writes { get; init; }

    public WriteHolders Holders { get; init; }

    /// <inheritdoc cref="LeaderRequest.R"/>
    public int Copies { get; init; }

    /// <summary>No leader begins it later.</summary>
    public required TimeSpan BeginBy { get; init; }

    /// <summary>How long after <see cref="BeginBy"/> the origin still asks for the outcome of a write.</summary>
    public TimeSpan Patience { get; init; }

    public CallOutcome Outcome { get; set; }

    public ReadOnlyMemory<byte> Reply { get; set; }

    /// <summary>Set with each outcome but <see cref="CallOutcome.Done"/>, where it is that of the response.</summary>
    public KvError? Error { get; set; }

    /// <summary>Its place among the open calls of its route; null before it begins.</summary>
    public LinkedListNode<LeaderCall>? Place { get; set; }

    public LogRoute Route { get; set; } = null!;

    public ulong Number { get; set; }

    /// <summary>About the size of its message.</summary>
    public int Bytes { get; } = BytesOf(task);

    /// <summary>The sendings that no member has turned back. While there is none, it has not run and will not.</summary>
    /// <remarks>The count relies on the hosts, which deliver each request and each response at most once.</remarks>
    public int OpenSendings { get; set; }

    /// <summary>Null while <see cref="OpenSendings"/> is 0, and for a call that does not write.</summary>
    public FirstSending? First { get; set; }

    /// <summary>The highest term for which it was sent. Only a reply from that term counts, because that sending may still run.</summary>
    public ulong Term { get; set; }

    /// <summary>The receiver of its last sending; null before the first.</summary>
    public NodeId? Leader { get; set; }

    /// <summary>That receiver may still respond. Otherwise the call waits for a leader.</summary>
    public bool IsSent { get; set; }

    public TimeSpan SentAt { get; set; }

    /// <summary>When it was first sent to its present leader, or that leader has last reported it as pending.</summary>
    public TimeSpan HeardAt { get; set; }

    /// <summary>Its owner has given it up, so it is not sent again.</summary>
    public bool IsAbandoned { get; set; }

    public bool MayHaveWritten => Writes && OpenSendings > 0;

    /// <summary>It may wait for another client, so it has an origin id of its own. Else the leader would keep all later replies.</summary>
    public bool IsLong => task is ProgramTask or HoldTask or RegisterTask { Request.WaitTime.Ticks: > 0 };

    /// <summary>It concerns a prepare, so no other log can take it.</summary>
    /// <remarks>It is sent also without a reachable majority: a log whose other voters are declared dead still settles and seals.</remarks>
    public bool Settles => task is InquireTask or DecideTask;

    /// <summary>Decodes the reply to a <see cref="StepsTask"/> that has ended.</summary>
    /// <returns>The call's error, unless it is done.</returns>
    public KvResult<StepResults> Results()
    {
        if (Outcome != CallOutcome.Done)
            return Error!;
        int steps = ((StepsTask)task).Steps.Length;
        return StepResults.Decode(Reply) is { } all && (all.Results.Length == steps || (task is PipelineTask && all.Results.Length < steps))
            ? all
            : Unreadable();
    }

    /// <summary>The error for a reply that does not fit the task.</summary>
    public KvError Unreadable() =>
        TransactionErrors.Unreadable() with { Outcome = Writes ? KvOutcome.Indeterminate : KvOutcome.NotAttempted };

    /// <inheritdoc cref="Bytes"/>
    public static int BytesOf(LeaderTask task)
    {
        long bytes = task switch
        {
            ProgramTask program => program.Body.Length,
            CommitTask commit => commit.ResultBytes,
            RegisterTask register => register.Bytes,
            _ => 0,
        };
        foreach (LogStep step in LeaderTask.StepsOf(task))
            bytes += step.Key.Bytes.Length + (step.Operation?.Bytes ?? 0);
        return (int)Math.Min(bytes, int.MaxValue / 2);
    }
}
