using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Watching;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

internal static class WatchMutants
{
    public static Mutant[] All =>
    [
        Of("hides the overflow of a log", WatchChecker.NoGap, () => new JoinsBatches(ofOneLog: true)),
        Of("hides the end of a log", WatchChecker.NoGap, () => new JoinsBatches(ofOneLog: false)),
        Of("keeps its first members", WatchChecker.NoGap, KeepsFirstPeers) with { Changes = Occurrence.Always },
        Of("repeats events", WatchChecker.InOrder, static () => new ChangesInput(static (_, message) =>
            message is EventPullResponse { Batch: { Events: [var one] } batch } pulled
                ? pulled with { Batch = batch with { Events = [one, one] } }
                : message)),
    ];

    private static Mutant Of(string name, string promise, Func<Mutation> make) =>
        new($"watch: {name}", promise, Mutant.Changing(ActorRole.EventFeed, make)) { Ordered = true, Watches = true, Changes = Occurrence.Never };

    private static ChangesInput KeepsFirstPeers()
    {
        Message? first = null;
        return new((_, message) => message is PeersWanted ? first ??= message : message);
    }
}

/// <summary>Takes a batch for the continuation of its copy, although events between them are gone.</summary>
internal sealed class JoinsBatches(bool ofOneLog) : Mutation
{
    private readonly Dictionary<ulong, LogPosition> _wanted = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is EventPullRequest { Position.Log: > 0 } pull)
            _wanted[pull.Ticket] = pull.Position;
        return message;
    }

    public override Message? In(IActorContext context, Message message) => message is EventPullResponse pulled
        && _wanted.Remove(pulled.Ticket, out LogPosition wanted) && (wanted.Log == pulled.Batch.Start.Log) == ofOneLog
            ? pulled with { Batch = pulled.Batch with { Start = wanted } }
            : message;
}
