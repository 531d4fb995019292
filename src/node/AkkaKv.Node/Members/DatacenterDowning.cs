using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.SBR;
using Akka.Configuration;
using Akka.Event;

namespace AkkaKv.Node.Members;

/// <summary>Akka's split brain resolver with the program's own strategy, paused while datacenters are cut off from each other.</summary>
/// <remarks>The resolver would down one side, and with it nodes that still take local writes. See ADR 111.</remarks>
internal sealed class DatacenterDowning(ActorSystem system, Cluster cluster) : IDowningProvider
{
    private const string Setting = "akka.cluster.downing-provider-class";

    private readonly SplitBrainResolverProvider _resolver = new(system, cluster);

    public TimeSpan DownRemovalMargin => _resolver.DownRemovalMargin;

    public Props DowningActorProps => Props.Create(() => new DatacenterDowningActor(_resolver));

    /// <summary>Takes precedence over the program's HOCON. Empty if the program has chosen another provider than the resolver.</summary>
    public static Config Hocon(Config program) => program.IsNullOrEmpty() || !program.HasPath(Setting) || IsPlainResolver(program)
        ? ConfigurationFactory.ParseString($"{Setting} = \"{typeof(DatacenterDowning).FullName}, AkkaKv.Node\"")
        : Config.Empty;

    /// <summary>True when a long cut between datacenters can down a member with this HOCON, or one on the other side.</summary>
    public static bool EndangersStores(Config config, string datacenter) => IsPlainResolver(config)
        || (config.GetString(Setting, "").Contains(nameof(DatacenterDowning), StringComparison.Ordinal)
            && !config.GetStringList("akka.cluster.roles", []).Contains(NodeRoles.OfDatacenter(datacenter), StringComparer.Ordinal));

    /// <summary>True when each side has most nodes of some datacenter.</summary>
    /// <remarks>Both sides of a cut get the same result. Otherwise one would down members that keep running.</remarks>
    public static bool IsCut(IEnumerable<(string? Datacenter, bool IsReachable)> nodes)
    {
        int[] balances = [.. nodes.GroupBy(static node => node.Datacenter, StringComparer.Ordinal)
            .Select(static site => site.Sum(static node => node.IsReachable ? 1 : -1))];
        return Array.Exists(balances, static balance => balance > 0) && Array.Exists(balances, static balance => balance < 0);
    }

    private static bool IsPlainResolver(Config config) =>
        config.GetString(Setting, "").Contains(nameof(SplitBrainResolverProvider), StringComparison.Ordinal);
}

/// <summary>Runs the resolver as its child, except during a cut between datacenters.</summary>
internal sealed class DatacenterDowningActor(IDowningProvider resolver) : UntypedActor, IWithTimers
{
    // Members reconnect one by one after a cut. The resolver downs all of them if their reachability keeps changing.
    private static readonly TimeSpan HealingMax = TimeSpan.FromMinutes(1);

    private readonly Dictionary<UniqueAddress, string?> _datacenters = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];
    private IActorRef? _child;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Resume();
        Cluster.Get(Context.System).Subscribe(
            Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
    }

    protected override void PostStop() => Cluster.Get(Context.System).Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent changed: OnMember(changed.Member); break;
            case ClusterEvent.UnreachableMember lost: OnReachability(lost.Member, isReachable: false); break;
            case ClusterEvent.ReachableMember found: OnReachability(found.Member, isReachable: true); break;
            case HealingTick: Resume(); break;
            default: Unhandled(message); break;
        }
    }

    private void OnMember(Member member)
    {
        if (member.Status is MemberStatus.Down or MemberStatus.Removed)
            _datacenters.Remove(member.UniqueAddress);
        else if (member.HasRole(NodeRoles.Any))
            _datacenters[member.UniqueAddress] = NodeRoles.DatacenterOf(member);
        if (member.Status == MemberStatus.Removed)
            _unreachable.Remove(member.UniqueAddress);
        Review();
    }

    private void OnReachability(Member member, bool isReachable)
    {
        if (isReachable)
            _unreachable.Remove(member.UniqueAddress);
        else
            _unreachable.Add(member.UniqueAddress);
        Review();
    }

    private void Review()
    {
        if (DatacenterDowning.IsCut(_datacenters.Select(node => (node.Value, !_unreachable.Contains(node.Key)))))
            Pause();
        else if (_unreachable.Count == 0)
            Resume();
        else if (_child is null && !Timers.IsTimerActive(nameof(HealingTick)))
            Timers.StartSingleTimer(nameof(HealingTick), new HealingTick(), HealingMax);
    }

    private void Pause()
    {
        Timers.CancelAll();
        if (_child is null)
            return;
        Context.Stop(_child);
        _child = null;
        Context.GetLogger().Warning("A datacenter is unreachable, so no member is downed until it returns. If it is gone for good, down "
            + "its members by hand. See docs/operating/datacenters.md.");
    }

    // A strategy remembers the members, so each child gets new Props.
    private void Resume()
    {
        Timers.CancelAll();
        _child ??= Context.ActorOf(resolver.DowningActorProps);
    }

    private sealed record HealingTick : IDeadLetterSuppression;
}
