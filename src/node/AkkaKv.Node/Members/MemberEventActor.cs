using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Members;

/// <summary>
/// Follows the members of the Akka cluster and proposes changes of AkkaKv's topology: a new member joins, and
/// a removed member leaves. Every node remembers the changes until the topology shows them; the leader makes them.
/// </summary>
internal sealed class MemberEventActor(
    IClusterAdmin api, INodeDiagnostics diagnostics, AkkaMembers members, MemberRules rules, Action<NodeEvent> log)
    : UntypedActor, IWithTimers
{
    public const string ActorName = "akkakv-members";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly SortedDictionary<string, PendingMemberChange> _pending = new(StringComparer.Ordinal);
    private readonly HashSet<Member> _unnamed = [];
    private readonly HashSet<string> _removed = new(StringComparer.Ordinal);
    private bool _isChanging;
    private string _lastLogged = "";

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
        Timers.StartPeriodicTimer(nameof(MembersTick), new MembersTick(), Pause);
    }

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberUp up: OnUp(up.Member); break;
            case ClusterEvent.MemberRemoved gone: OnRemoved(gone); break;
            case ClusterEvent.IMemberEvent: break;
            case MembersTick: OnTick(); break;
            case ChangesMade made: OnMade(made); break;
            default: Unhandled(message); break;
        }
    }

    private void OnUp(Member member)
    {
        if (members.NameOf(member) is not { } node)
        {
            _unnamed.Add(member);
            return;
        }

        // A node does not see its own removal.
        bool isFirstSight = !_removed.Remove(node.Name) && member.Address != _cluster.SelfAddress;
        Add(new PendingMemberChange(node.Name, member.Address, IsThere: true, IsDead: false, Now) { IsFirstSight = isFirstSight });
    }

    private void OnRemoved(ClusterEvent.MemberRemoved gone)
    {
        _unnamed.Remove(gone.Member);
        if (members.NameOf(gone.Member) is { } node)
            Add(new PendingMemberChange(node.Name, gone.Member.Address, IsThere: false, gone.PreviousStatus == MemberStatus.Down, Now));
    }

    private void OnTick()
    {
        if (_unnamed.Count > 0)
            members.AskNames(Context.System);
        foreach (Member member in _unnamed.Where(member => members.NameOf(member) is not null).ToArray())
        {
            _unnamed.Remove(member);
            OnUp(member);
        }

        Change();
    }

    private void Add(PendingMemberChange change)
    {
        _pending[change.Name] = change;
        if (!change.IsThere)
            _removed.Add(change.Name);
        Change();
    }

    private void Change()
    {
        if (_isChanging || _pending.Count == 0)
            return;
        _isChanging = true;
        _ = MakeAsync(Context.System, [.. _pending.Values], Order(), Now)
            .PipeTo(Self, Self, failure: cause => new ChangesMade([], cause.Message));
    }

    private async Task<ChangesMade> MakeAsync(ActorSystem system, PendingMemberChange[] changes, MemberOrder order, TimeSpan now) =>
        (await diagnostics.RingAsync()).ValueOrDefault is { } ring
            ? await MemberChanges.MakeAsync(api, ring, changes, order, rules, now, change => DescribeAsync(system, change))
            : new ChangesMade([], "");

    // A founder that was given up may have data, so it must not become a member just because it is in the Akka cluster.
    private static async Task<ClusterMember?> DescribeAsync(ActorSystem system, PendingMemberChange change) =>
        await AkkaMembers.DescribeAsync(system, change.Address) is { Member: { Endpoint.Length: > 0 } member } && member.Name == change.Name
            && !await AkkaMembers.AwaitsFoundingAsync(system, change.Address)
            ? member
            : null;

    // The members that are up and reachable, ordered by address, because Akka chooses its leader by this order.
    private MemberOrder Order() => new(
        members.NameOf(_cluster.SelfMember)?.Name,
        [.. _cluster.State.Members.Except(_cluster.State.Unreachable)
            .Where(member => member.Status == MemberStatus.Up)
            .Select(members.NameOf).OfType<NodeId>().Select(node => node.Name)]);

    // A change stays if another event has replaced it meanwhile.
    private void OnMade(ChangesMade made)
    {
        _isChanging = false;
        foreach (PendingMemberChange change in made.Done)
        {
            if (_pending.TryGetValue(change.Name, out PendingMemberChange? kept) && kept == change)
                _pending.Remove(change.Name);
        }

        NodeEventLevel level = made.IsWarning ? NodeEventLevel.Warning : NodeEventLevel.Information;
        if (made.Detail.Length > 0 && made.Detail != _lastLogged)
            log(new NodeEvent(NodeEventId.MemberChange, level, made.Detail));
        _lastLogged = made.Detail;
    }

    private sealed record MembersTick : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
