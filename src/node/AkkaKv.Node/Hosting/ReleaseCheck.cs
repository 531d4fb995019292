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

/// <summary>Keeps this release apart from earlier ones, which order writes without the logs. See ADR 83.</summary>
/// <remarks>
/// 1. A node that meets an earlier release at its start stops. A directory that was not fenced stays as it was.
/// 2. Otherwise its store fences the directory before it writes an entry of a log, and earlier releases refuse that.
/// 3. An earlier release that starts later is refused at each handshake.
/// </remarks>
internal static class ReleaseCheck
{
    /// <summary>Checks the members that a directory names, and changes nothing. It skips a fenced one, to save a read of its log.</summary>
    /// <returns>False when the check was skipped.</returns>
    /// <exception cref="NodeRefusedException">A member runs an earlier release.</exception>
    public static async Task<bool> TryCheckClosedAsync(KvNodePlan plan)
    {
        if (plan.Node.DataDirectory is not { } directory
            || await Task.Run(() => DirectoryPreview.Of(directory, NodeStore.ConfigurationFact))
                is not { IsFenced: false } preview)
            return false;
        _ = ConfigurationCodec.TryDecode(preview.Fact, out ClusterConfiguration? stored);
        await CheckAsync(plan, stored);
        return true;
    }

    /// <summary>Asks each member of a configuration without logs, or of the settings, for its release.</summary>
    /// <exception cref="NodeRefusedException">A member runs an earlier release.</exception>
    public static async Task CheckAsync(KvNodePlan plan, ClusterConfiguration? known)
    {
        if (known?.Generation > 0)
            return;
        if (known is { LacksLogs: true } && plan.Node.Actors.TopologyOptions.FormatsMax < FormatLevels.Newest)
        {
            throw new NodeRefusedException(
                NodeRefusal.Configuration,
                "Cluster:FormatLevelMax asks for a way back to an earlier release, but no earlier release opens a directory with "
                + "replicated logs. The directory is unchanged. Make a backup with the earlier release, and remove the setting.");
        }

        RuntimeOptions runtime = plan.RuntimeIn(known);
        Hello?[] answers = await Task.WhenAll(
            runtime.Peers.Where(static peer => peer.Port != 0).Select(peer => PeerProbe.AskAsync(peer, runtime, plan.Node.Security?.Tls)));
        if (answers.OfType<Hello>().FirstOrDefault(hello => hello.IsOfEarlierRelease && hello.Cluster == runtime.Cluster) is { } old)
            throw new NodeRefusedException(NodeRefusal.Cluster, $"{Hello.BesideEarlierRelease(old.Node)} This node's data is unchanged.");
    }

    /// <param name="formats">From the status of that member; null from a release without levels.</param>
    /// <exception cref="NodeRefusedException">The member runs an earlier release.</exception>
    public static void RequireJoinable(Uri member, FormatStatus? formats)
    {
        if (formats?.Newest is null or < (int)FormatLevels.Newest)
            throw new NodeRefusedException(NodeRefusal.Cluster, Hello.BesideEarlierRelease(member.ToString()));
    }
}
