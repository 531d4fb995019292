using System.Diagnostics;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Node.Tracing;

/// <summary>Continues the trace of a program, which leaves its leader for the facade that runs it, and returns as a new attempt.</summary>
internal static class TransactionTraces
{
    private static readonly ConditionalWeakTable<ProgramRequest, StrongBox<ActivityContext>> Programs = [];

    public static void Note(ProgramRequest program, ActivityContext parent) => Programs.AddOrUpdate(program, new(parent));

    /// <returns>Null for a program that its origin has not sampled.</returns>
    public static RequestSpan? StartSpan(TransactionAttempt attempt, EntryKey key) =>
        attempt.Origin is null ? RequestSpan.Start("transaction", key)
        : Programs.TryGetValue(attempt.Origin, out StrongBox<ActivityContext>? parent) ? RequestSpan.Start("transaction", key, parent.Value)
        : null;
}
