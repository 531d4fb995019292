using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Node;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Node.Settings;

/// <summary>Converts the upkeep settings to the options of the actors.</summary>
internal static class UpkeepPlan
{
    public static NodeOptions Apply(NodeOptions actors, UpkeepOptions upkeep) => actors with
    {
        Membership = MembershipOf(upkeep),
        Hints = actors.Hints with
        {
            BytesMax = upkeep.HintBytesMax,
            Lifetime = upkeep.HintLifetime,
            SpreadMax = upkeep.HintSpread,
            FarBytesPerSecondMax = upkeep.FarBytesPerSecondMax,
        },
        Replica = actors.Replica with
        {
            Pages = actors.Replica.Pages with { FarBytesPerSecondMax = ShareOf(upkeep.FarBytesPerSecondMax, actors.Gateway.Gateways) },
        },
        AntiEntropy = actors.AntiEntropy with
        {
            Interval = upkeep.AntiEntropyInterval,
            FarBytesPerSecondMax = upkeep.FarBytesPerSecondMax,
            Window = upkeep.AntiEntropyWindow is { } window ? new DailyWindow(window.From, window.To) : null,
        },
        Reaping = actors.Reaping with
        {
            Grace = upkeep.TombstoneGrace,
            ShortGrace = upkeep.LowSpaceGrace,
            SweepInterval = upkeep.TombstoneSweepInterval,
            IdLifetimeMax = upkeep.RetentionMax,
        },
    };

    // 0 means no limit, so a small rate is not rounded down to it.
    private static long ShareOf(long rate, int loops) => rate == 0 ? 0 : Math.Max(1, rate / loops);

    private static MembershipOptions MembershipOf(UpkeepOptions upkeep)
    {
        var usual = new PhiOptions();
        // With slow gossip or a long acceptable pause, the fixed limit must still be longer than the usual detection.
        TimeSpan silence = 5 * (upkeep.GossipInterval + upkeep.AcceptablePause);
        return new MembershipOptions
        {
            Tick = upkeep.GossipInterval,
            Phi = usual with
            {
                Threshold = upkeep.PhiThreshold,
                AcceptablePause = upkeep.AcceptablePause,
                FirstInterval = upkeep.GossipInterval,
                NoProgressMax = silence > usual.NoProgressMax ? silence : usual.NoProgressMax,
            },
        };
    }
}
