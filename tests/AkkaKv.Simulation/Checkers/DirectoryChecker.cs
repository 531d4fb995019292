using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Compares what the nodes find out about their directories with what the faults have done to them.</summary>
internal sealed class DirectoryChecker(SimWorld world) : IWorldObserver
{
    public const string Noticed = "a directory that has gone back in time gives its peers no object and no vote";
    public const string NoFalseAlarm = "only a directory that has gone back in time is judged outdated";

    // Until it reaches a peer, such a node answers requests for one copy from its old data. That is a stated limit, so these clients
    // keep away from it, as those do that follow its readiness.
    public void ProcessStarted(NodeLifecycle life)
    {
        for (int loop = 0; life.Node.IsReset && loop < life.Loops; loop++)
            life.Post(new Address(life.Node.Id, ActorRole.Gateway, (ulong)loop), new DirectoryOutdated(), 0);
    }

    public void MessageSent(NodeLifecycle life, Address from, Address to, Message message, int operation)
    {
        if (message is DirectoryJudged && !life.Node.IsReset)
            world.Fail(NoFalseAlarm, $"{life.Node.Id} took its directory for an old copy");
        else if (message is PeersAdmitted { Peers: [var peer, ..] } && life.Node.IsReset)
            world.Fail(Noticed, $"{life.Node.Id} runs on a snapshot, and has admitted {peer}");
    }
}
