using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks the history of one register.</summary>
internal sealed class StrongChecker(SimWorld world, StrongCalls calls)
{
    public const string Linearizable = "a strong key is linearizable";
    public const string Atomic = "the keys of one request change together";
    public const string Appended = "a strong list has each acknowledged element once, at the index of its response";
    public const string Versions = "a later write has a larger version";
    public const string Exclusive = "a lock has one holder until its lease ends";
    public const string Tokens = "a later holder has a larger fencing token";

    private readonly List<StrongCall> _history = calls.History.FindAll(static call => !call.IsRefused);

    public void CheckKeys()
    {
        var values = new Dictionary<long, long> { [0] = 0 };
        foreach (StrongCall call in _history.Where(static call => call.Result is not null))
        {
            values.TryAdd(call.Result!.Steps[0].Version, NumberOf(Wrote(call) ? call.Step.Value : call.Result.Steps[0].Value));
            if (!call.IsCommand && call.Result.Steps.DistinctBy(static step => (step.Version, NumberOf(step.Value))).Count() > 1)
                world.Fail(Atomic, $"the keys of {calls.Register} differ in the {call}");
        }

        if (Linearizability.FirstImpossible([.. _history.Select(call => ModelOf(call, values))]) is { } impossible)
            world.Fail(Linearizable, $"no order of the calls on {calls.Register} explains {impossible}");
        List<StrongCall> puts = _history.FindAll(static call => Wrote(call) && call.Step.Kind == StepKind.Put);
        RequireOfPairs(puts, Versions, IsOrdered);
    }

    /// <param name="json">The list after all calls. Each has appended its own number.</param>
    public void CheckList(ReadOnlySpan<byte> json)
    {
        int[] list = json.IsEmpty ? [] : JsonSerializer.Deserialize<int[]>(json)!;
        foreach ((int number, StrongCall call) in calls.History.Index())
        {
            int at = Array.IndexOf(list, number);
            if (at != Array.LastIndexOf(list, number) || (call.IsRefused && at >= 0)
                || (Wrote(call) && JsonSerializer.Deserialize<int[]>(call.Result!.Steps[0].Value.Span)![0] != at + 1))
                world.Fail(Appended, $"[{string.Join(", ", list)}] does not explain call {number}, the {call}");
        }

        RequireOfPairs(_history.FindAll(Wrote), Versions, IsOrdered);
    }

    public void CheckLock()
    {
        List<StrongCall> grants = _history.FindAll(static call => Wrote(call) && call.Step.Kind != StepKind.Release);
        RequireOfPairs(grants, Tokens, static (one, other) => one.Step.Owner == other.Step.Owner || IsOrdered(one, other));
        Dictionary<StrongCall, long> ends = grants.ToDictionary(static grant => grant, EndOf);
        RequireOfPairs(grants, Exclusive, (one, other) => VersionOf(other) <= VersionOf(one) || other.Returned >= ends[one]);
    }

    // The time until which the client relies on the grant. All leases of one owner are equally long.
    private long EndOf(StrongCall grant)
    {
        List<StrongCall> own = _history.FindAll(call => call.Step.Owner == grant.Step.Owner);
        long released = own.Find(static call => call.Step.Kind == StepKind.Release)?.Invoked ?? long.MaxValue;
        return Math.Min(grant.Invoked + own.Max(static call => call.Step.Lease.Ticks), released);
    }

    private static RegisterCall ModelOf(StrongCall call, Dictionary<long, long> values) => call.Result is { } result && !Wrote(call)
        ? new RegisterCall(call.Invoked, call.Returned, Found: NumberOf(result.Steps[0].Value))
        : new RegisterCall(
            call.Invoked,
            call.Result is null ? null : call.Returned,
            Found: call.Step.IfVersion is { } version ? values[version] : ReplacedBy(call),
            Wrote: call.Request.IsRead ? null : NumberOf(call.Step.Value));

    // The reply is "$8\r\n", the number and "\r\n", or else the shorter null.
    private static long? ReplacedBy(StrongCall call) => call is { IsCommand: true, Result.Steps: [{ Value: var reply }] }
        ? NumberOf(reply.Length > sizeof(long) ? reply[4..] : default)
        : null;

    private static bool Wrote(StrongCall call) => call is { Result.Succeeded: true, Request.IsRead: false };

    private static long NumberOf(ReadOnlyMemory<byte> value) => value.IsEmpty ? 0 : BitConverter.ToInt64(value.Span);

    private static long VersionOf(StrongCall call) => call.Result!.Steps[0].Version;

    private static bool IsOrdered(StrongCall one, StrongCall other) =>
        one.Returned < other.Invoked ? VersionOf(one) < VersionOf(other) : VersionOf(one) != VersionOf(other);

    private void RequireOfPairs(List<StrongCall> all, string promise, Func<StrongCall, StrongCall, bool> holds)
    {
        foreach (StrongCall one in all)
        {
            if (all.Find(other => !ReferenceEquals(one, other) && !holds(one, other)) is { } second)
                world.Fail(promise, $"{calls.Register}: {one}, and {second}");
        }
    }
}
