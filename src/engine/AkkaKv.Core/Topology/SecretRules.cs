using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Decides when a cluster gets its <see cref="ClusterSecret"/>, which then never changes; pure. See ADR 140.</summary>
public static class SecretRules
{
    /// <summary>The configuration for an operator's tool. <see cref="Restored"/> undoes this at a member.</summary>
    public static ClusterConfiguration Withheld(ClusterConfiguration configuration) =>
        configuration.Secret is null ? configuration : configuration with { Secret = ClusterSecret.Withheld };

    internal static ClusterConfiguration Restored(ClusterConfiguration carried, ClusterConfiguration own) =>
        carried.Secret is null ? carried : carried with { Secret = own.Secret };

    /// <summary>A founding at level 5 has the secret from its start. An earlier release may have proposed one without.</summary>
    internal static ClusterConfiguration Founded(ClusterConfiguration founded, ClusterSecret? secret) =>
        MayHave(founded) ? founded with { Secret = secret } : founded;

    /// <summary>The step that gives an older cluster its secret. Its new ring brings that to the gateways. Null if none is due.</summary>
    internal static ClusterConfiguration? NextOf(ClusterConfiguration before, ClusterSecret? secret) =>
        secret is not null && before.Secret is null && MayHave(before) && FormatRules.IsQuiet(before)
            ? FormatRules.WithNewRing(before) with { Secret = secret }
            : null;

    /// <summary>For a successor with another secret.</summary>
    internal static Reason? WhyNot(ClusterConfiguration before, ClusterConfiguration after) =>
        NextOf(before, after.Secret) is { } step && ConfigurationRules.AreEqual(step, after) ? null : ConfigurationReasons.SecretStep();

    internal static bool MayHave(ClusterConfiguration configuration) => configuration.Formats.Active >= FormatLevel.OneProtocol;
}
