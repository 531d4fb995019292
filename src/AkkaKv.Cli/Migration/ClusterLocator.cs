using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>The masters of a Redis Cluster. Any node proposes them, and each of them must confirm its own slots.</summary>
internal sealed class ClusterLocator(SourceServers servers, Uri given) : IMasterLocator
{
    // In a line of CLUSTER NODES.
    private const int FirstSlotColumn = 8;

    // Masters and replicas. The first is asked, and becomes the last after any failure, because its view may be the cause.
    private Uri[] _nodes = [given];

    /// <summary>The locator that the permissions of the user allow.</summary>
    public static async Task<IMasterLocator> OpenAsync(SourceServers servers, Uri given)
    {
        RespValue[] replies = await servers[given].AskAsync(0, [Ask("info"), Ask("slots"), Ask("nodes")]);
        return Array.Exists(replies, static one => one.IsError) ? new SlotProbeLocator(servers, given) : new ClusterLocator(servers, given);

        static Request Ask(string subcommand) => RespConnection.RequestOf("cluster", subcommand);
    }

    public static IOException Disagreement(Uri master) =>
        new($"the nodes of the Redis Cluster do not agree on the slots of {master.Authority}");

    public static string Moving(string slot, Uri master) =>
        $"slot {slot} is moving at {master.Authority}. If it is stuck, run 'redis-cli --cluster fix'";

    public async Task<SourceLayout> LocateAsync()
    {
        for (int untried = _nodes.Length - 1; ; untried--)
        {
            SourceLayout? layout = null;
            try
            {
                layout = await ProposeAsync(_nodes[0]);
                string?[] obstacles = await Task.WhenAll(layout.Masters.Select((_, index) => ConfirmAsync(layout, index)));
                return layout with { Obstacle = Array.Find(obstacles, static one => one is not null) };
            }
            catch (IOException)
            {
                _nodes = [.. _nodes[1..], _nodes[0]];
                if (layout is not null || untried == 0)
                    throw;
            }
        }
    }

    private async Task<SourceLayout> ProposeAsync(Uri asked)
    {
        RespValue[][] ranges = [.. (await servers.AskAsync(asked, "cluster", "slots")).Items.Select(static range => range.Items)];
        (List<Uri> masters, int[] owners) = ([], [.. Enumerable.Repeat(-1, HashSlot.Count)]);
        foreach (RespValue[] range in ranges.OrderBy(static range => range.FirstOrDefault().Number))
        {
            if (range is not [{ Number: >= 0 and long first }, { Number: < HashSlot.Count and long last }, _, ..] || first > last)
                throw new IOException($"{servers[asked]} has sent a malformed reply to CLUSTER SLOTS");
            Uri[] nodes = Array.ConvertAll(range[2..], node =>
                SourceServers.UrlOf(asked, node.Items.ElementAtOrDefault(0).Text, node.Items.ElementAtOrDefault(1).Text));
            if (!masters.Contains(nodes[0]))
                masters.Add(nodes[0]);
            Array.Fill(owners, masters.IndexOf(nodes[0]), (int)first, (int)(last - first + 1));
            _nodes = [.. _nodes.Union(nodes)];
        }

        return masters.Count > 0 ? new([.. masters], owners) : throw new IOException($"{servers[asked]} knows no master with slots");
    }

    /// <returns>Why this master's keys cannot be read yet; null when they can.</returns>
    private async Task<string?> ConfirmAsync(SourceLayout layout, int index)
    {
        // A master that is cut off from the others still claims its slots, although it may have a successor.
        Uri master = layout.Masters[index];
        if ((await servers.AskAsync(master, "cluster", "info")).Field("cluster_state") != "ok")
            throw new IOException($"{servers[master]} reports that its Redis Cluster is down");
        string[] claimed =
        [
            .. (await servers.AskAsync(master, "cluster", "nodes")).Text.Split('\n').Select(static line => line.Trim().Split(' '))
                .Where(static columns => columns is [_, _, var flags, ..] && flags.Contains("myself", StringComparison.Ordinal))
                .SelectMany(static columns => columns.Skip(FirstSlotColumn)),
        ];
        if (Array.Find(claimed, static range => range.StartsWith('[')) is { } moving)
            return Moving(moving[1..].Split('-')[0], master);
        IEnumerable<int> slots = claimed.Select(static range => Array.ConvertAll(range.Split('-'), int.Parse))
            .SelectMany(static ends => Enumerable.Range(ends[0], ends[^1] - ends[0] + 1));
        return slots.Order().SequenceEqual(Enumerable.Range(0, HashSlot.Count).Where(slot => layout.Owners![slot] == index))
            ? null
            : throw Disagreement(master);
    }
}
