using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// At the end of some runs, in the healed cluster, one node falls silent for longer than the detection limit and
/// returns. The faults of the work before are shorter, and a broken connection hides most of the detector's work.
/// </summary>
internal sealed class SilenceDrill(SimWorld world, SimNetwork network, ReachabilityChecker reachability)
{
    // The limit without progress, one tick for the last heartbeats in transit, and one until it is evaluated.
    private static readonly long SilenceTicksMax = new MembershipOptions().Phi.NoProgressMax.Ticks + (3 * Second);

    private readonly RandomSource _random = world.Streams.Of("silence");

    public void Run()
    {
        // A few runs are enough: each drill costs as many events as a tenth of a run.
        if (world.Violation is not null || world.Members.Count < 2 || !_random.Chance(0.25))
            return;
        SimNode silent = world.Members[_random.Next(world.Members.Count)];
        Silence way = (Silence)_random.Next(4);
        world.Trace.Note(world.Now, silent.Index, $"falls silent: {way}");
        Begin(silent, way);
        Require(
            world.RunUntil(() => reachability.NoNodeBelieves(world.Members, silent), world.Now + SilenceTicksMax),
            $"{silent.Id} was still believed reachable {SilenceTicksMax / Second} s after it fell silent ({way})");
        Require(reachability.AllBelieve(world.Members, silent), $"while {silent.Id} was silent ({way}), others suspected each other");
        End(silent, way);
        Require(
            world.RunUntil(() => reachability.AllBelieve(world.Members), world.Now + (10 * Second)),
            $"{silent.Id} came back, and after 10 s somebody was still suspected ({way})");
    }

    private void Begin(SimNode silent, Silence way)
    {
        switch (way)
        {
            case Silence.Asleep:
                silent.PausedUntil = world.Now + (2 * SilenceTicksMax);
                break;
            case Silence.Dead:
                world.Crash(silent, losesPower: false);
                break;
            default:
                // A node that waits to join relays gossip, too.
                foreach (SimNode peer in world.PeersOf(silent))
                {
                    network.Block(network.Link(silent.Index, peer.Index), 2 * SilenceTicksMax);
                    if (way == Silence.CutOff)
                        network.Block(network.Link(peer.Index, silent.Index), 2 * SilenceTicksMax);
                }

                break;
        }
    }

    private void End(SimNode silent, Silence way)
    {
        switch (way)
        {
            case Silence.Asleep:
                silent.PausedUntil = world.Now;
                long doubts = reachability.Doubts;
                silent.Life?.Wake();
                Require(reachability.Doubts == doubts,
                    $"{silent.Id} woke up and suspected {reachability.LastDoubted}, who had not been silent");
                break;
            case Silence.Dead:
                world.Boot(silent);
                break;
            default:
                network.Heal();
                break;
        }
    }

    private void Require(bool condition, string story)
    {
        if (!condition)
            world.Fail(ReachabilityChecker.Promise, story);
    }

    private enum Silence
    {
        /// <summary>The process is paused; its connections stay open.</summary>
        Asleep,

        Dead,

        /// <summary>No traffic passes in either direction.</summary>
        CutOff,

        /// <summary>It receives messages, but no node receives its own; the connections stay open.</summary>
        Mute,
    }
}
