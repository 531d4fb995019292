using System.Globalization;
using AkkaKv.Core.Agreement;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The decisions about configurations as seen from one of them: its successor is open, and may have only a value that can follow.
/// So a voter holds few votes, and each may have come from a correct node.
/// </summary>
/// <param name="Current">A configuration that is durable on this node, or the one at its start.</param>
public sealed record ConfigurationDecisions(ClusterConfiguration Current) : IDecisionRules
{
    /// <summary>
    /// Settled epochs whose votes are kept, so that a proposer that missed them learns their values within a round trip. One that
    /// missed more receives the newest configuration as news.
    /// </summary>
    public const int SettledMax = 8;

    private const string Prefix = "topology/";

    /// <summary>The name of the decision about the configuration of an epoch.</summary>
    public static string NameOf(long epoch) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{epoch}");

    /// <inheritdoc/>
    public DecisionStage StageOf(string decision)
    {
        if (EpochOf(decision) is not { } epoch || epoch <= Math.Max(1, Current.Epoch - SettledMax))
            return DecisionStage.Closed;
        if (epoch > Current.Epoch + 1)
            return DecisionStage.Future;
        return epoch > Current.Epoch ? DecisionStage.Open : DecisionStage.Settled;
    }

    /// <inheritdoc/>
    public bool IsPossible(ReadOnlyMemory<byte> value)
    {
        if (!ConfigurationCodec.TryDecode(value, out ClusterConfiguration? next))
            return false;

        // When a cluster is founded, the members in the settings of two nodes may differ. The nodes report that later.
        ClusterConfiguration before = Current.ClusterId == 0 ? Current with { Members = next.Members } : Current;
        return ConfigurationRules.CanFollow(before, next);
    }

    private static long? EpochOf(string decision) => decision.StartsWith(Prefix, StringComparison.Ordinal)
        && long.TryParse(decision.AsSpan(Prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out long epoch)
        && NameOf(epoch) == decision ? epoch : null;
}
