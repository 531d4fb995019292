using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Stores;
using AkkaKv.Storage.Inspection;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Hosting;

/// <summary>Keeps this release apart from earlier ones, unless the cluster has the level that they share. See ADR 83.</summary>
/// <remarks>
/// This release writes the formats of level 4 under every label, and an earlier one obeys the label. So below that level:
/// 1. A node that meets an earlier release at its first start stops, and its directory stays as it was.
/// 2. Otherwise its store fences the directory before it writes, and earlier releases refuse that.
/// 3. An earlier release that starts later is refused at each handshake.
/// </remarks>
internal static class ReleaseCheck
{
    /// <param name="joins">The node gets its configuration from a cluster, which may have the shared level.</param>
    /// <returns>Whether the store must fence its directory. The next start then needs no check.</returns>
    /// <exception cref="NodeRefusedException">A member runs an earlier release below the shared level.</exception>
    public static async Task<bool> NeedsFenceAsync(KvNodePlan plan, bool joins)
    {
        if (plan.Node.DataDirectory is not { } directory)
            return false;
        DirectoryPreview? preview = await Task.Run(() => DirectoryPreview.Of(directory, NodeStore.ConfigurationFact));
        if (preview is null or { IsFenced: true })
            return true;
        _ = ConfigurationCodec.TryDecode(preview.Fact, out ClusterConfiguration? stored);
        if (stored?.Formats.Active >= FormatLevels.Previous)
            return !stored.Formats.AdmitsPreviousRelease;

        bool meetsEarlier = await MeetsEarlierReleaseAsync(plan, stored);

        // Without a configuration, the node may still become a member at the shared level, and be rolled back.
        bool foundsAtSharedLevel = preview.IsNew && plan.Node.Actors.TopologyOptions.FormatsMax == FormatLevels.Previous;
        return stored is { ClusterId: not 0 } || !(joins || meetsEarlier || foundsAtSharedLevel);
    }

    /// <summary>Asks each member of a configuration below the shared level, or of the settings, for its release.</summary>
    /// <exception cref="NodeRefusedException">A member runs an earlier release below the shared level.</exception>
    public static async Task<bool> MeetsEarlierReleaseAsync(KvNodePlan plan, ClusterConfiguration? known)
    {
        RuntimeOptions runtime = plan.RuntimeIn(known);
        Hello?[] answers = await Task.WhenAll(
            runtime.Peers.Where(static peer => peer.Port != 0).Select(peer => PeerProbe.AskAsync(peer, runtime, plan.Node.Security?.Tls)));
        Hello[] earlier = [.. answers.OfType<Hello>().Where(hello => hello.IsOfEarlierRelease && hello.Cluster == runtime.Cluster)];
        return Array.Find(earlier, hello => known is { ClusterId: not 0 } || hello.IsBelowPreviousLevel) is { } member
            ? throw new NodeRefusedException(NodeRefusal.Cluster, Hello.BesideEarlierRelease(member.Node))
            : earlier.Length > 0;
    }

    /// <param name="formats">From the status of that member; null from a release without levels.</param>
    /// <exception cref="NodeRefusedException">The member runs an earlier release below the shared level.</exception>
    public static void RequireJoinable(Uri member, FormatStatus? formats)
    {
        if (!(formats?.Level >= (int)FormatLevels.Previous || formats?.Newest >= (int)FormatLevels.Newest))
            throw new NodeRefusedException(NodeRefusal.Cluster, Hello.BesideEarlierRelease(member.ToString()));
    }
}
