using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Hosting;

/// <summary>Reads the members of a cluster from the data directory of a node that does not run.</summary>
internal static class StoredMembers
{
    /// <returns>Their names; null for a directory without data and without a configuration.</returns>
    /// <exception cref="NodeRefusedException">The directory cannot be opened, or has data but no members.</exception>
    public static string[]? Of(NodeSettings settings)
    {
        try
        {
            using var store = NodeStore.Open(SettingsPlan.Of(settings, static _ => { }) with { KeepsHintsElsewhere = true });
            if (store is { Configuration: null, HoldsData: true })
            {
                throw new NodeRefusedException(
                    NodeRefusal.Cluster,
                    $"{store.Identity.Directory} has data, but its cluster was never founded. Start it once with its former members.");
            }

            return store.Configuration?.Members.Select(static member => member.Node.Name).ToArray();
        }
        catch (StoreOpenException refused)
        {
            throw new NodeRefusedException(NodeRefusal.DataDirectory, refused.Message, refused);
        }
    }
}
