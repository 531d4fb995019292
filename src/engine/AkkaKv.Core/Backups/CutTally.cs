using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Backups;

/// <summary>The stages of a cut, in their order.</summary>
public enum CutStage
{
    /// <summary>Each node makes a checkpoint and begins its <see cref="WritePause"/>. No node has been asked to resume.</summary>
    Pausing,

    /// <summary>All have responded or failed. Each is asked to resume, and reports whether its pause has lasted.</summary>
    Resuming,

    Ended,
}

/// <summary>Decides whether the checkpoints of several nodes are of one instant. See ADR 106.</summary>
/// <remarks>
/// If every pause has lasted, all nodes were paused when the second stage began. The checkpoints then are what a power cut at that instant
/// could have left, and the protocol survives such a power cut. No clocks are compared.
/// </remarks>
public sealed class CutTally(IReadOnlyList<NodeId> nodes)
{
    private readonly List<NodeId> _awaited = [.. nodes];

    public CutStage Stage { get; private set; }

    /// <summary>The first node that did not pause, or did not wait; null for none.</summary>
    public NodeId? Failed { get; private set; }

    public bool IsInstant => Stage == CutStage.Ended && Failed is null;

    /// <summary>The members that a cut may leave out, even if they still run: too few to acknowledge a write or to vote for one.</summary>
    public static int LeftOutMax(int replicas, int w) => Math.Min(w - 1, replicas / 2);

    /// <summary>Takes a node's response in the present stage. A missing response counts as a failure.</summary>
    /// <returns>True when the next stage begins.</returns>
    public bool Take(NodeId node, bool hasSucceeded)
    {
        Invariant.Require(_awaited.Remove(node), "each node of a cut responds once in each stage", node);
        if (!hasSucceeded)
            Failed ??= node;
        if (_awaited.Count > 0)
            return false;
        if (++Stage == CutStage.Resuming)
            _awaited.AddRange(nodes);
        return true;
    }
}
