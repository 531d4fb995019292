using Akka.Actor;
using Akka.Event;
using AkkaKv.Api;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Members;

/// <summary>A change of the Akka cluster's members that AkkaKv's topology does not show yet.</summary>
/// <param name="Name">The name of the node.</param>
/// <param name="Address">The address of the member's actor system.</param>
/// <param name="IsThere">The member is up; false when it was removed.</param>
/// <param name="IsDead">The member was downed: it did not leave by itself.</param>
/// <param name="Since">When the event arrived, on this node's monotonic clock.</param>
internal sealed record PendingMemberChange(string Name, Akka.Actor.Address Address, bool IsThere, bool IsDead, TimeSpan Since)
{
    /// <summary>Another member is up, and this node has not seen it removed before.</summary>
    public bool IsFirstSight { get; init; }
}

/// <summary>The changes that member events may make.</summary>
/// <param name="LeaveAfter">The time for which a member must have been away before its leave is committed without an operator.</param>
internal sealed record MemberRules(MemberEventMode Mode, TimeSpan LeaveAfter, bool IsServer, int RaiseNTo = 1)
{
    /// <summary>Whether a leave needs an operator's command, because Akka also removes a server that only restarts (ADR 81).</summary>
    public bool LeavesOnCommand => IsServer && Mode == MemberEventMode.Stage;

    public static MemberRules OfServer(AkkaSettings akka) => OfProgram(akka) with { IsServer = true };

    public static MemberRules OfProgram(AkkaSettings akka) =>
        new(akka.MemberEvents, TimeSpan.FromMilliseconds(akka.LeaveAfterMillis), IsServer: false, akka.RaiseNTo);
}

/// <summary>Decides which node makes the changes.</summary>
/// <param name="Self">This node; null when the member has no node.</param>
/// <param name="Up">
/// The nodes of the Akka cluster, in the same order on each of them. The first member of AkkaKv's cluster leads. A node that has not
/// joined yet cannot lead.
/// </param>
internal sealed record MemberOrder(string? Self, IReadOnlyList<string> Up)
{
    public bool Leads(ClusterStatus info) =>
        Up.FirstOrDefault(name => info.Members.Any(member => member.Name == name)) is { } first && first == Self;
}

/// <param name="Done">The changes that the topology shows.</param>
/// <param name="Detail">The text for the log; empty when nothing happened.</param>
/// <param name="IsWarning">A leave waits for an operator, or for a node.</param>
/// <remarks>Not logged as a dead letter when the actor has stopped meanwhile: its successor reads the topology anyway.</remarks>
internal sealed record ChangesMade(IReadOnlyList<PendingMemberChange> Done, string Detail, bool IsWarning = false)
    : INoSerializationVerificationNeeded, IDeadLetterSuppression;
