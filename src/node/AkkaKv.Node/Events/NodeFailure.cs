using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Events;

/// <summary>Why a node stopped by itself: an actor or a service broke an invariant, and running on could spread the fault.</summary>
/// <param name="Cause">The exception.</param>
/// <param name="Actor">The actor that was at work; null when the host itself or the loop's service was.</param>
/// <param name="Message">The message that it was handling; null at its start or at the end of a turn.</param>
internal sealed record NodeFailure(Exception Cause, Address? Actor, Message? Message)
{
    /// <summary>It is no fault of the program: the data directory is outdated, and its next opening corrects that.</summary>
    internal bool NeedsReopening { get; init; }

    public override string ToString() => NeedsReopening ? Cause.Message :
        $"{Actor?.ToString() ?? "the host or its store"} failed while handling {Message?.GetType().Name ?? "no message"}: {Cause.Message}";
}

/// <summary>The node was stopped, or stopped itself, while a caller waited.</summary>
internal sealed class NodeStoppedException() : Exception("The node has stopped; ask another node.");
