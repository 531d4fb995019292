using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>The masters of a Redis Cluster, for a user who may not run CLUSTER. It asks for an absent key of each slot.</summary>
/// <remarks>The slot's master answers, or sends ASK while the slot moves. Any other node names that master with MOVED.</remarks>
internal sealed class SlotProbeLocator(SourceServers servers, Uri given) : IMasterLocator
{
    private static readonly Request[] Probes = MakeProbes();

    // Those that another node has named. They propose in turns, because one that is cut off may not know of its successor.
    private Uri[] _masters = [];

    public async Task<SourceLayout> LocateAsync()
    {
        // The given address need not be the one by which the others name that node.
        if (_masters.Length == 0)
            _masters = [.. (await ProposeAsync(given)).Masters.Where(master => master != given).DefaultIfEmpty(given)];
        Uri asked = _masters[0];
        _masters = [.. _masters[1..], asked];
        SourceLayout layout = await ProposeAsync(asked);
        _masters = [.. _masters.Intersect(layout.Masters).Union(layout.Masters)];
        string?[] obstacles = await Task.WhenAll(layout.Masters.Select((_, index) => ConfirmAsync(layout, index)));
        return layout with { Obstacle = Array.Find(obstacles, static one => one is not null) };
    }

    private static Request[] MakeProbes()
    {
        var names = new byte[HashSlot.Count][];
        for (int number = 0, missing = names.Length; missing > 0; number++)
        {
            byte[] name = Encoding.ASCII.GetBytes($"akkakv:{number}");
            missing -= names[HashSlot.Of(name)] is null ? 1 : 0;
            names[HashSlot.Of(name)] ??= name;
        }

        return Array.ConvertAll(names, static name => Request.Of("exists", name));
    }

    private async Task<SourceLayout> ProposeAsync(Uri asked)
    {
        string[] addresses = Array.ConvertAll(await servers.ProbeAsync(asked, Probes), static reply =>
            reply.ErrorKind == "MOVED" ? reply.Text.Split(' ')[^1] : "");
        List<string> masters = [.. addresses.Distinct()];
        return new([.. masters.Select(UrlOf)], Array.ConvertAll(addresses, masters.IndexOf));

        Uri UrlOf(string address) => address.LastIndexOf(':') is >= 0 and var colon
            ? SourceServers.UrlOf(asked, address[..colon], address[(colon + 1)..])
            : asked;
    }

    /// <returns>Why this master's keys cannot be read yet; null when they can.</returns>
    private async Task<string?> ConfirmAsync(SourceLayout layout, int index)
    {
        Uri master = layout.Masters[index];
        int[] slots = [.. Enumerable.Range(0, HashSlot.Count).Where(slot => layout.Owners![slot] == index)];
        RespValue[] replies = await servers.ProbeAsync(master, Array.ConvertAll(slots, static slot => Probes[slot]));
        if (Array.Exists(replies, static reply => reply.ErrorKind == "MOVED"))
            throw ClusterLocator.Disagreement(master);
        return Array.FindIndex(replies, static reply => reply.ErrorKind == "ASK") is >= 0 and var moving
            ? ClusterLocator.Moving($"{slots[moving]}", master)
            : null;
    }
}
