using System.Diagnostics;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Node.Tracing;

/// <summary>The sampled transactions that one event loop coordinates. See ADR 71.</summary>
/// <remarks>A trace outlives its span while its group applies the intents.</remarks>
internal sealed class TransactionTraces
{
    // Further transactions have no spans for their steps.
    private const int AttemptsMax = 256;

    // A program leaves its event loop for the facade that runs it, and returns as a new attempt.
    private static readonly ConditionalWeakTable<ProgramRequest, StrongBox<ActivityContext>> Programs = [];

    // By the number of the attempt. The group is null until it has sent a step.
    private readonly Dictionary<ulong, (Activity Span, ulong? Group)> _attempts = [];
    private TransactionActor? _actor;

    public bool IsEmpty => _attempts.Count == 0;

    public static void Note(ProgramRequest program, ActivityContext parent) => Programs.AddOrUpdate(program, new(parent));

    /// <returns>Null for a program that its origin has not sampled.</returns>
    public static RequestSpan? StartSpan(TransactionAttempt attempt, EntryKey key) =>
        attempt.Origin is null ? RequestSpan.Start("transaction", key)
        : Programs.TryGetValue(attempt.Origin, out StrongBox<ActivityContext>? parent) ? RequestSpan.Start("transaction", key, parent.Value)
        : null;

    public void Add(TransactionActor actor, TransactionAttempt attempt, Activity span)
    {
        _actor = actor;
        if (_attempts.Count < AttemptsMax)
            _attempts[attempt.Number] = (span, null);
    }

    public ActivityContext? ParentOf(ulong attempt) => _attempts.TryGetValue(attempt, out var traced) ? traced.Span.Context : null;

    /// <summary>The steps of a group belong to its first sampled member.</summary>
    public ActivityContext? ParentOf(OrderedOperation? operation)
    {
        if (IsEmpty || operation is not TransactionOperation { Id.Number: var group })
            return null;
        IReadOnlyList<GroupMember> members = _actor!.MembersOf(group);
        for (int at = 0; at < members.Count; at++)
        {
            if (!_attempts.TryGetValue(members[at].Attempt.Number, out var traced))
                continue;
            _attempts[members[at].Attempt.Number] = traced with { Group = group };
            return traced.Span.Context;
        }

        // A group releases its keys after its end. It has the number of its first member.
        return ParentOf(group);
    }

    public void RemoveEnded()
    {
        foreach ((ulong number, (Activity span, ulong? group)) in _attempts)
        {
            if (span.IsStopped && _actor!.MembersOf(group ?? number).Count == 0)
                _attempts.Remove(number);
        }
    }
}
