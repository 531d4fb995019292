using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Origins;

/// <summary>What an origin knows of one log, and its open calls there.</summary>
/// <param name="locateNumber">The number of all its requests that only ask for the leader.</param>
internal sealed class LogRoute(LogAddress address, ulong locateNumber)
{
    public LogAddress Address => address;

    public LogName Name => address.Name;

    public ulong LocateNumber => locateNumber;

    /// <summary>The highest term whose leader was named; 0 for none. A higher term may never get a leader.</summary>
    public ulong Term { get; set; }

    /// <summary>The leader of that term. Null from its loss, or from a request that it has turned back, until it is named again.</summary>
    public NodeId? Leader { get; set; }

    /// <summary>The voter that passes requests on; null while they go to the leader directly.</summary>
    public NodeId? Via { get; set; }

    /// <summary>The number of relays that were chosen so far.</summary>
    public uint RelayTurns { get; set; }

    /// <summary>When a silence has last changed <see cref="Via"/>.</summary>
    public TimeSpan WayChangedAt { get; set; }

    /// <summary>The highest commit index that a response has named.</summary>
    public long Commit { get; set; }

    /// <summary>When a leader has last taken or answered a call.</summary>
    public TimeSpan HeardAt { get; set; }

    /// <summary>The highest number of a call that has had a response. Later calls may wait in a queue.</summary>
    public ulong ReachedUpTo { get; set; }

    /// <summary>The voters are not asked for the leader before this time.</summary>
    public TimeSpan LocateAt { get; set; }

    /// <summary>This node reaches a majority of the voters.</summary>
    public bool HasMajority { get; set; }

    /// <summary>The log is one of this node's newest ring.</summary>
    public bool IsCurrent { get; set; }

    /// <summary>A member has reported its seal.</summary>
    public bool IsSealed { get; set; }

    /// <summary>The open calls in the order of their numbers, apart from the <see cref="LongCalls"/>.</summary>
    public LinkedList<LeaderCall> ShortCalls { get; } = [];

    /// <summary>Those that are <see cref="LeaderCall.IsLong"/>.</summary>
    public LinkedList<LeaderCall> LongCalls { get; } = [];

    public bool IsIdle => ShortCalls.Count + LongCalls.Count == 0;

    /// <summary>A copy, so that calls may end during a loop.</summary>
    public LeaderCall[] OpenCalls() => IsIdle ? [] : [.. ShortCalls, .. LongCalls];
}
