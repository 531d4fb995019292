using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>One log on a sound network, for faults in a chosen order. It has a leader when it is made.</summary>
internal sealed class LogDrill
{
    private const long Always = 3600 * Second;

    public LogDrill(ulong seed, int nodes = 3, LogMutation? mutation = null, Action<string>? tell = null)
    {
        var plain = LogScenario.Plain(seed, nodes);
        World = new LogWorld(plain with { IsLossy = true, Limits = plain.Limits with { TailBytesMax = 4000 } }, mutation, tell);
        World.RunFor(5 * Second);
    }

    public LogWorld World { get; }

    public LogPlan Log => World.Scenario.Logs[0];

    /// <summary>The node that leads the highest term.</summary>
    public LogNode Leader => World.Nodes.Where(node => MemberOn(node)?.Leader is not null).MaxBy(node => MemberOn(node)!.Term)!;

    public LogNode[] Followers => [.. World.Nodes.Where(node => node != Leader)];

    public RaftMember? MemberOn(LogNode node) => node.HostOf(Log)?.Member;

    /// <summary>Increments key 0 through a node.</summary>
    /// <returns>The time until the reply.</returns>
    public TimeSpan Write(LogNode origin)
    {
        LogClient client = World.Clients[origin.Number];
        client.Begin(ring: 0, key: 0, writes: true);
        return World.RunUntil("the write has a reply", () => client.IsIdle);
    }

    /// <summary>Begins a call on key 0, and lets some time pass.</summary>
    /// <returns>Whether it has a reply.</returns>
    public bool Try(LogNode origin, bool writes)
    {
        World.Clients[origin.Number].Begin(ring: 0, key: 0, writes);
        World.RunFor(Second / 10);
        return World.Clients[origin.Number].IsIdle;
    }

    /// <summary>Cuts a link in both directions. No failure detector notices that by itself.</summary>
    public void Cut(LogNode one, LogNode other, long ticks = Always)
    {
        World.Network.Cut(1u << one.Number, 1u << other.Number, ticks);
        World.Network.Cut(1u << other.Number, 1u << one.Number, ticks);
    }

    /// <summary>The followers elect another leader and commit a write, while the idle leader hears nothing for two seconds.</summary>
    /// <returns>The old leader, which still believes that it leads.</returns>
    public LogNode DeposeUnnoticed()
    {
        (LogNode old, LogNode[] others, long began) = (Leader, Followers, World.Now);
        Array.ForEach(others, other => Cut(old, other, 2 * Second));
        Array.ForEach(others, other => other.See(other.View & ~(1u << old.Number)));
        World.RunFor(Second);
        Write(Leader);
        World.RunFor(began + (2 * Second) - World.Now);
        return old;
    }

    /// <summary>The messages of these kinds that the members have sent, or the other effects that they have had.</summary>
    public long CountOf(params string[] kinds) => kinds.Sum(World.Counts.GetValueOrDefault);
}
