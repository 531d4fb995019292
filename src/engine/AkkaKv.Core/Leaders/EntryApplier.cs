using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>Merges the committed entries of one member into the replicas of its node.</summary>
/// <remarks>It sends <see cref="PassDue"/> to its host when <see cref="Merged"/> has risen.</remarks>
internal sealed class EntryApplier(Group group)
{
    /// <summary>The store has written the keys of the entries up to this index. It may lag behind a snapshot.</summary>
    public long Merged { get; private set; }

    /// <summary>When the present entries began to be merged; null for none.</summary>
    public TimeSpan? BusySince { get; private set; }

    /// <summary>Follows each pass of the member, and its opening.</summary>
    /// <param name="marked">The store has written a head whose applied mark is at least this index.</param>
    /// <param name="leader">It probably has the pages that a change needs; null when none is known.</param>
    public void Follow(IActorContext context, RaftLog log, long marked, NodeId? leader) => throw new NotImplementedException(group.ToString());

    /// <summary>The member is removed.</summary>
    public void End(IActorContext context) => throw new NotImplementedException();
}
