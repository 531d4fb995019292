using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api.Pbm;

namespace AkkaKv.Node.Pbm;

/// <summary>The commands that change the Akka cluster. Each is audited before it acts, because it may end this node.</summary>
internal static class MemberCommands
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    public static async Task LeaveAsync(CommandCall call)
    {
        Cluster cluster = call.Target.Cluster;

        // A preStop hook may run twice, or before the member has joined.
        if (call[PbmOption.Member] is null && OwnStatus(cluster) == MemberStatus.Removed)
        {
            await call.WriteAsync($"{cluster.SelfAddress} is not in an Akka cluster.");
            return;
        }

        Member member = ClusterCommands.Find(call.Target.RunningCluster, call[PbmOption.Member]);
        await Confirmation.RequireForMajorityAsync(call, cluster, [member]);
        call.Audit($"{member.Address}");
        await LeaveStaging.StageAsync(call, member, isDead: false);
        cluster.Leave(member.Address);
        await call.WriteAsync($"{member.Address} is leaving.");
        await WaitAsync(call, cluster, member, MemberStatus.Removed);
        await call.WriteAsync($"{member.Address} has left.");
    }

    public static async Task JoinAsync(CommandCall call)
    {
        Cluster cluster = call.Target.Cluster;
        Address? seed = call[PbmOption.Seed] is { } text ? SeedOf(text, cluster.SelfAddress) : null;
        if (OwnStatus(cluster) == MemberStatus.Removed)
            await BeginJoinAsync(call, cluster, seed);
        else if (seed is not null && cluster.State.Members.All(member => member.Address != seed))
            throw new CommandException(PbmEnd.Invalid, $"This node is in an Akka cluster without {seed}. It must leave that one first.");
        if (!await call.WaitUntilAsync(() => OwnStatus(call.Target.Cluster) == MemberStatus.Up))
            throw Unfinished(call.Target.Cluster, $"{cluster.SelfAddress} is not up yet.");
        await call.WriteAsync($"{cluster.SelfAddress} is up.");
    }

    public static Task DownAsync(CommandCall call) =>
        DownAsync(call, [ClusterCommands.Find(call.Target.RunningCluster, call[PbmOption.Member])]);

    public static Task DownUnreachableAsync(CommandCall call) =>
        DownAsync(call, [.. call.Target.RunningCluster.State.Unreachable.OrderBy(static member => member.Address)]);

    private static async Task DownAsync(CommandCall call, Member[] members)
    {
        Cluster cluster = call.Target.RunningCluster;
        await Confirmation.RequireForMajorityAsync(call, cluster, members);
        foreach (Member member in members)
        {
            call.Audit($"{member.Address}");
            await LeaveStaging.StageAsync(call, member, isDead: true);
            cluster.Down(member.Address);
        }

        foreach (Member member in members)
            await WaitAsync(call, cluster, member, MemberStatus.Down);
        await call.ListAsync(members.Select(static member => $"{member.Address} is down."), "nodes");
    }

    private static async Task BeginJoinAsync(CommandCall call, Cluster cluster, Address? seed)
    {
        if (seed is null && call.Target.Rejoin is null)
            throw new CommandException(PbmEnd.Invalid, "In a program, 'cluster join' needs --address.");
        if (seed == cluster.SelfAddress)
            Confirmation.Require(call, "This founds a new Akka cluster, which never merges with an existing one.", [seed]);
        call.Audit(seed?.ToString() ?? "the seeds");
        var verified = new TaskCompletionSource<Address?>(TaskCreationOptions.RunContinuationsAsynchronously);
        bool hasLeft = cluster.IsTerminated;
        if (hasLeft)
            (call.Target.Rejoin ?? throw call.Target.Ended())(verified.Task);
        try
        {
            if (seed is null)
                return;
            await RequireResponseAsync(call, seed);
            if (hasLeft)
                verified.SetResult(seed);
            else
                cluster.JoinSeedNodes([seed]);
        }
        finally
        {
            verified.TrySetResult(null);
        }
    }

    // Akka would retry a wrong address without end, instead of the node's seeds.
    private static async Task RequireResponseAsync(CommandCall call, Address seed)
    {
        ActorPath daemon = new RootActorPath(seed) / "system" / "cluster" / "core" / "daemon";
        Task? probe = null;
        if (await call.WaitUntilAsync(HasResponded))
            return;
        string effect = call.Target.Rejoin is null ? "Nothing has changed." : "This server joins at its own seeds instead.";
        throw new CommandException(PbmEnd.Unavailable, $"No Akka cluster node responded at {seed} in time. {effect} Check the address.");

        bool HasResponded()
        {
            if ((probe is null || probe.IsCanceled || probe.Exception is not null) && call.Target.Cluster is { IsTerminated: false } own)
                probe = own.System.ActorSelection(daemon).ResolveOne(ProbeTimeout, call.Cancellation);
            return probe is { IsCompletedSuccessfully: true };
        }
    }

    // Akka would only log another scheme or system name.
    private static Address SeedOf(string text, Address own) =>
        Address.TryParse(text, out Address seed) && seed.Port > 0 && seed.Protocol == own.Protocol && seed.System == own.System
            ? seed
            : throw new CommandException(PbmEnd.Invalid, $"--address must be {own.Protocol}://{own.System}@HOST:PORT; found \"{text}\".");

    private static async Task WaitAsync(CommandCall call, Cluster cluster, Member member, MemberStatus wanted)
    {
        // This member has handed everything over only when its cluster has terminated. From then on it learns nothing about others.
        bool isSelf = member.UniqueAddress == cluster.SelfUniqueAddress;
        await call.WaitUntilAsync(() => cluster.IsTerminated || IsDone());
        if (!IsDone())
            throw Unfinished(cluster, $"{member.Address} is not known to be {(wanted == MemberStatus.Down ? "down" : "removed")} yet.");

        bool IsDone() => isSelf
            ? cluster.IsTerminated
            : !cluster.IsTerminated && cluster.State.Members.All(each => !each.Equals(member) || each.Status == wanted);
    }

    private static MemberStatus OwnStatus(Cluster cluster) => cluster.IsTerminated
        ? MemberStatus.Removed
        : cluster.State.Members.FirstOrDefault(member => member.UniqueAddress == cluster.SelfUniqueAddress)?.Status ?? MemberStatus.Removed;

    private static CommandException Unfinished(Cluster cluster, string state) => new(
        PbmEnd.Indeterminate,
        $"{state} The change continues. " + (cluster.State.Unreachable is { IsEmpty: false } unreachable
            ? $"It waits for the unreachable {string.Join(", ", unreachable.Select(static member => member.Address))}: "
                + "bring them back, or run 'akkakv pbm cluster down-unreachable'."
            : "Check 'akkakv pbm cluster show' and the node's log."));
}
