using AkkaKv.Core.Membership;

namespace AkkaKv.Simulation.Membership;

/// <summary>Bytes that each node sends per second in a cluster of the given size.</summary>
/// <param name="Gossip">Frames of gossip alone.</param>
/// <param name="GossipPackets">Gossip including packet headers.</param>
/// <param name="PlainPackets">Heartbeats to all, including packet headers.</param>
internal sealed record CostRow(int Nodes, double Gossip, double GossipPackets, double PlainPackets);

/// <summary>Measures what a node sends, with gossip and with heartbeats to all.</summary>
internal static class CostMeasurement
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(60);

    // Heartbeats to all are equal in every second, and a thousand nodes send a million messages in each.
    private static readonly TimeSpan PlainWarmUp = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PlainLength = TimeSpan.FromSeconds(5);

    // Ethernet 18, IPv4 20, TCP with time stamps 32: each message in its own packet, acknowledgements not counted.
    private const int PacketBytes = 70;

    public static IReadOnlyList<CostRow> Run(MeasurementOptions options, TextWriter output)
    {
        var rows = new List<CostRow>();
        output.WriteLine(
            "| S | gossip: messages/s | bytes/s | with packets | heartbeat age: median, s | p99, s | suspect after: mean, s | " +
            "multicast: messages/s | bytes/s | with packets | multicast ÷ gossip, with packets |");
        output.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|");
        foreach (int nodes in options.Nodes)
        {
            MembershipShape shape = options.ShapeOf(nodes, 0.01) with { CountsBytes = true };
            var ages = new List<double>();
            var silences = new List<double>();
            (double messages, double bytes) = Measure(shape, WarmUp, Length, world => Look(world, ages, silences));
            (double plainMessages, double plainBytes) = Measure(
                shape with { Make = (members, made) => new MulticastHeartbeatActor(members, made) }, PlainWarmUp, PlainLength, null);
            double packets = bytes + (PacketBytes * messages);
            double plainPackets = plainBytes + (PacketBytes * plainMessages);
            rows.Add(new CostRow(nodes, bytes, packets, plainPackets));
            output.WriteLine(string.Create(
                System.Globalization.CultureInfo.InvariantCulture,
                $"| {nodes:N0} | {messages:0.0} | {bytes:N0} | {packets:N0} | {ages.At(0.5):0.00} | {ages.At(0.99):0.00} | " +
                $"{silences.Average():0.0} | {plainMessages:N0} | {plainBytes:N0} | {plainPackets:N0} | {plainPackets / packets:0.0} |"));
        }

        return rows;
    }

    private static (double Messages, double Bytes) Measure(
        MembershipShape shape, TimeSpan warmUp, TimeSpan length, Action<MembershipWorld>? look)
    {
        var world = new MembershipWorld(shape);
        world.Run(warmUp);
        world.Bytes = world.Messages = 0;
        world.Run(length);
        look?.Invoke(world);
        double nodeSeconds = shape.Nodes * length.TotalSeconds;
        return (world.Messages / nodeSeconds, world.Bytes / nodeSeconds);
    }

    private static void Look(MembershipWorld world, List<double> ages, List<double> silences)
    {
        for (int observer = 0; observer < world.Shape.Nodes; observer++)
        {
            IReadOnlyList<MemberStatus> members = world.Ask(observer);
            for (int member = 0; member < members.Count; member++)
            {
                if (member == observer)
                    continue;
                ages.Add(members[member].HeartbeatAge?.TotalSeconds ?? double.PositiveInfinity);
                silences.Add(members[member].SuspectAfter.TotalSeconds);
            }
        }
    }
}
