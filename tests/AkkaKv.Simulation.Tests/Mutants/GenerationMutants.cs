using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Each breaks one rule of "Changes of the members" in docs/internals/log.md.</summary>
internal static class GenerationMutants
{
    public static Mutant[] All =>
    [
        Of("replies without a majority of the new owners", ReadNewOwnersThatMissedWrite,
            OfMembers(static (member, _) => PlanOf(member) = PlanOf(member) with { FurtherHolders = default })),
        Of("enters a phase before its logs have begun", JoinWhileWriteIsInTails,
            Mutant.Changing(ActorRole.Groups, static () => new ChangesInput(ConfirmsAtOnce))),
        Of("a learner drops its tail when most voters are dead", AbortWithLastCopyAtLearner, OfMembers(HideDeathsFromLearner)),
    ];

    private static Mutant Of(string name, Action<RacingCluster> drill, WorldSeams mutated) =>
        new($"generations: {name}", TransactionChecker.Serial, mutated)
        {
            Drill = seams =>
            {
                var cluster = new RacingCluster(seams);
                drill(cluster);
                return cluster.Violation;
            },
        };

    /// <summary>Plain reads already ask the new owners. Two of these miss a write, which a majority of the old owners has.</summary>
    private static void ReadNewOwnersThatMissedWrite(RacingCluster cluster)
    {
        cluster.Network.Loses = (_, _, part) => part is AgreementPromised && ReadsNewOwners();
        cluster.BeginJoin();
        cluster.World.RunUntil(ReadsNewOwners, cluster.World.Now + TimeSpan.TicksPerMinute);
        cluster.Pass(seconds: 1);
        ReadsNewOwners().ShouldBeTrue();

        (Account account, SimNode spare) = (AccountOfSpare(cluster), cluster.Spare);
        var ring = RingSnapshot.Of(cluster.World.Line.Newest.Ring);
        SimNode leader = cluster.LeaderOf(account);
        SimNode staying = cluster.FollowersOf(account).First(node => ring.OwnersOf(ring.PartitionOf(account.Stored)).Contains(node.Id));
        cluster.Network.Loses = (_, to, part) => part is AgreementPromised
            || (to.Node == spare.Id || to.Node == staying.Id ? part is RaftMessage : to.Role == ActorRole.Replica);
        Booking write = cluster.Command(leader, account, StepVerb.Append);
        cluster.Pass(seconds: 0.05);
        Booking read = cluster.PlainRead(spare, account, r: 2);
        cluster.Pass(seconds: 0.2);
        cluster.Network.Loses = null;
        cluster.Succeed(write);
        cluster.Succeed(read);

        bool ReadsNewOwners() => cluster.World.Line.Newest.Phase == TopologyPhase.WriteBothReadNew;
    }

    /// <summary>A change begins while the followers have not applied an acknowledged write, and their log cannot commit a seal.</summary>
    private static void JoinWhileWriteIsInTails(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        cluster.Network.Loses = static (_, _, part) => part is Heartbeat;
        cluster.Succeed(cluster.Command(leader, cluster.A, StepVerb.Append));
        cluster.Network.Loses = static (_, to, part) => part is RaftMessage || IsOfTransfers(to);
        cluster.BeginJoin();
        cluster.Pass(seconds: 3);
        cluster.Network.Loses = (_, to, _) => IsOfTransfers(to) || (to.Node == leader.Id && to.Role == ActorRole.Replica);
        cluster.Pass(seconds: 5);
        cluster.Succeed(cluster.PlainRead(follower, cluster.A, r: 2));
    }

    /// <summary>Two voters die with an acknowledged write. The third has missed it, and the joining node has it in its tail.</summary>
    private static void AbortWithLastCopyAtLearner(RacingCluster cluster)
    {
        cluster.Network.Loses = static (_, to, _) => IsOfTransfers(to);
        cluster.BeginJoin();
        cluster.Pass(seconds: 3);
        Account account = AccountOfSpare(cluster);
        (SimNode leader, SimNode[] followers) = (cluster.LeaderOf(account), cluster.FollowersOf(account));
        cluster.Network.Loses = (_, to, part) =>
            IsOfTransfers(to) || part is Heartbeat || (part is AppendRequest && to.Node == followers[1].Id);
        cluster.Succeed(cluster.Command(leader, account, StepVerb.Set));
        cluster.Kill(leader, followers[0]);
        cluster.Network.Loses = null;
        cluster.Decide(to => new TopologyAbortRequest([leader.Id, followers[0].Id], to));
        cluster.Settle();
        cluster.Succeed(cluster.PlainRead(followers[1], account, r: 1));
    }

    private static Account AccountOfSpare(RacingCluster cluster) =>
        RacingCluster.Accounts(index: 0).First(one => cluster.GroupOf(one).RankOf(cluster.Spare.Id) >= 0);

    private static bool IsOfTransfers(Address to) => to.Role is ActorRole.TransferSource or ActorRole.AntiEntropy;

    private static Message ConfirmsAtOnce(IActorContext context, Message message)
    {
        if (message is RingChanged changed)
            context.Send(context.Self with { Role = ActorRole.RingManager }, new RingConfirmed(changed.Ring.Revision, context.Self));
        return message;
    }

    // The member then takes the deaths for known ones, and commits nothing for them.
    private static void HideDeathsFromLearner(HostedMember member, Message message)
    {
        Core.Raft.MemberState state = LogLossMutants.StateOf(member.Raft);
        if (member.IsLearner && message is ConfigurationResponse stored)
            state.Options = state.Options with { Dead = state.Options.Dead | member.Group.RanksOf(stored.Configuration.Gone) };
    }

    /// <summary>Changes each member of a node before each message to its host.</summary>
    private static WorldSeams OfMembers(Action<HostedMember, Message> change) => new()
    {
        ActorPlans = options => [.. NodeBuilder.Of(options).Select(plan => plan.Role != ActorRole.Groups ? plan : plan with
        {
            Make = () =>
            {
                var host = (GroupActor)plan.Make();
                return new MutantActor(host, new ChangesInput((_, message) =>
                {
                    MembersOf(host).All.ForEach(member => change(member, message));
                    return message;
                }));
            },
        })],
    };

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_members")]
    private static extern ref MemberTable MembersOf(GroupActor host);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_plan")]
    private static extern ref MemberPlan PlanOf(HostedMember member);
}
