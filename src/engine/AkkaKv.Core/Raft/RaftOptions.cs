using System.Numerics;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Raft;

/// <summary>The members of one log, which never change, and its limits. A member is a rank, and a set of members a mask of ranks.</summary>
/// <param name="Self">The rank of this member.</param>
/// <param name="Voters">The first ranks vote. A lower one is preferred as the leader.</param>
/// <param name="Learners">The further ranks only copy the log.</param>
internal sealed record RaftOptions(int Self, int Voters, int Learners = 0)
{
    public const int MembersMax = 32;

    /// <summary>The wait for a response, from which all other times derive. It must exceed a round trip. Safety does not need it.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>A message takes no further entry after so many bytes, so that other messages do not wait long behind it.</summary>
    public long AppendBytesMax { get; init; } = 256 << 10;

    /// <summary>The bytes that are sent to a member and not written there. They bound what a hung member costs.</summary>
    public long InFlightBytesMax { get; init; } = 8 << 20;

    /// <summary>A leader takes no proposal while so many bytes are not applied, because all of them are in memory.</summary>
    public long TailBytesMax { get; init; } = 32 << 20;

    /// <summary>The applied entries that a leader keeps in memory for a slow member. It reads older ones from its store.</summary>
    public long CacheBytesMax { get; init; } = 4 << 20;

    public int Members => Voters + Learners;

    /// <summary>The members that an operator has given up, with all that only they have. It only grows.</summary>
    public uint Dead { get; init; }

    /// <summary>If most voters are dead, a quorum needs all the others.</summary>
    public int Majority => Math.Clamp(BitOperations.PopCount(VoterMask), 1, (Voters / 2) + 1);

    /// <summary>The voters that are not dead.</summary>
    public uint VoterMask => (uint)((1UL << Voters) - 1) & ~Dead;

    public bool HasDeadMajority => Voters - BitOperations.PopCount(VoterMask) > Voters / 2;

    public uint SelfMask => 1u << Self;

    /// <summary>A leader asks again this often, so that a follower hears it twice before it doubts.</summary>
    public TimeSpan RetryPeriod => Timeout / 2;

    /// <summary>A leader steps down after this time without a majority. It is long, because a needless election costs two syncs.</summary>
    public TimeSpan QuorumTimeout => 4 * Timeout;

    /// <summary>Replaces the timeouts while a leader is busy. The failure detector reports a process that hangs much sooner.</summary>
    public TimeSpan BusyTimeout => 40 * Timeout;

    public bool IsMajority(uint members) => BitOperations.PopCount(members & VoterMask) >= Majority;

    public void Require()
    {
        Invariant.Require(Voters >= 1 && Learners >= 0, "a log has a voter", this);
        Invariant.Require(Members <= MembersMax, "the members of a log fit into a mask", Members);
        Invariant.Require(Self >= 0 && Self < Members, "a member has a rank", Self);
    }
}
