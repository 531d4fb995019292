using AkkaKv.Api;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>Decides when a stand-alone node may give up its damaged log: only while every other member can refill it.</summary>
internal sealed class DamageRepair(NodeSettings settings, IClusterContact cluster)
{
    private const string Remedy = "Bring it back. If it is lost or damaged too, see 'Several damaged nodes' in docs/operating/backups.md.";

    private static readonly TimeSpan AskPause = TimeSpan.FromSeconds(2);

    /// <summary>The URLs of other nodes that the settings name.</summary>
    public IReadOnlyList<Uri> Contacts { get; } =
    [
        .. settings.Node.Join,
        .. settings.Cluster.Members.Where(member => member.Name != settings.Node.Name && member.Http.Length > 0)
            .Select(static member => new Uri(member.Http)),
    ];

    /// <param name="waits">Receives each new reason for the wait, as sentences.</param>
    /// <exception cref="NodeRefusedException">No other node holds copies, or the settings name none.</exception>
    public async Task WaitForOthersAsync(Action<string> waits, CancellationToken cancellation)
    {
        string said = "";
        while (await ObstacleAsync(cancellation) is { } obstacle)
        {
            if (obstacle != said)
                waits($"The node's log is damaged. The node waits until all other members can refill it. {obstacle}");
            said = obstacle;
            await Task.Delay(AskPause, cancellation);
        }
    }

    /// <summary>Why the others cannot refill the node now; null when they can.</summary>
    internal async Task<string?> ObstacleAsync(CancellationToken cancellation)
    {
        if (Contacts.Count == 0)
            throw Refusal("the settings name no other member's URL. Add --join URL");
        foreach (Uri contact in Contacts)
        {
            if (await cluster.RingOfAsync(contact, cancellation) is { Members.Count: > 0 } ring)
                return await ObstacleAsync(ring, cancellation);
        }

        return $"No member responds at {string.Join(", ", Contacts)}. Start them.";
    }

    private async Task<string?> ObstacleAsync(RingInfo ring, CancellationToken cancellation)
    {
        if (ring.N < 2 || ring.Members.All(member => member.Name != settings.Node.Name))
            throw Refusal("no other member holds copies of its keys. Start it with an empty directory, and run 'akkakv restore'");
        // A sound member is not ready either while it lacks a quorum, so name an unreachable one first.
        foreach (MemberInfo member in ring.Members.Where(one => one.Name != settings.Node.Name).OrderBy(static one => one.Reachable))
        {
            NodeHealth? health = Uri.TryCreate(member.HttpEndpoint, UriKind.Absolute, out Uri? url)
                ? await cluster.HealthOfAsync(url, cancellation)
                : null;
            if (health is not { Ready: true })
                return $"{member.Name} is not ready at '{member.HttpEndpoint}'. {Remedy}";
            if (health.Store.TryGetValue(NodeHealth.DamagedLog, out string? folder))
                return $"{member.Name} has set its own log aside and may lack keys. When its repair is done, delete {folder} there.";
        }

        return null;
    }

    private static NodeRefusedException Refusal(string reason) =>
        new(NodeRefusal.DataDirectory, $"The node's log is damaged and was not changed. The node cannot be refilled, because {reason}.");
}
