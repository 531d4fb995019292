using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Leaders;

/// <summary>Serves the requests of one group during one term of its leader.</summary>
/// <remarks>
/// In each pass the host calls <see cref="Propose"/> before the member's pass ends, and <see cref="Respond"/> after that.
/// </remarks>
internal sealed class Leadership
{
    /// <summary>While true, no further transaction may prepare, so that the log can be sealed.</summary>
    public bool IsClosing { get; set; }

    /// <summary>The group has no prepare, and remembers no commit. False until the leader has read its records.</summary>
    public bool MaySeal => throw new NotImplementedException();

    /// <summary>A response waits for these owners too, beside the quorum of its request. The default is none.</summary>
    public Ring.QuorumHalf FurtherHolders { get; set; }

    /// <summary>The ballots of the term are nearly used up, so the host must have a new term begin.</summary>
    public bool NeedsNewTerm => throw new NotImplementedException();

    /// <summary>Takes a request that names this term, at any time. It answers all, also those after a seal.</summary>
    public void Receive(IActorContext context, LeaderRequest request, Address replyTo) => throw new NotImplementedException();

    /// <summary>Runs the requests that can continue, and proposes one entry with all changes since the last one.</summary>
    /// <remarks>The host seals the log or begins a transfer only right after this call.</remarks>
    public void Propose(IActorContext context) => throw new NotImplementedException();

    /// <summary>Adds the responses whose entries and rounds have their quorums.</summary>
    public void Respond(IActorContext context) => throw new NotImplementedException();

    /// <summary>The term has ended. It answers all open requests.</summary>
    public void End(IActorContext context) => throw new NotImplementedException();
}
