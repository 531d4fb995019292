using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The datacenters within the encoding of a configuration.</summary>
/// <remarks>
/// Only texts, each empty for none: the layout and the next one; the datacenter of each member and next member; and for each staged
/// change the datacenter of its member, or without a member its layout.
/// </remarks>
internal static class DatacenterCodec
{
    public static void Write(ref ByteWriter writer, ClusterConfiguration configuration)
    {
        writer.Text($"{configuration.Datacenters}");
        writer.Text($"{configuration.NextDatacenters}");
        foreach (RingMember member in configuration.Members.Concat(configuration.Next ?? []))
            writer.Text(member.Datacenter ?? "");
        foreach (StagedChange change in configuration.Staged)
            writer.Text(change.Member is { } member ? member.Datacenter ?? "" : $"{change.Datacenters}");
    }

    public static ClusterConfiguration Read(ref ByteReader reader, ClusterConfiguration read)
    {
        var texts = new Queue<string>();
        for (int left = 2 + read.Members.Count + (read.Next?.Count ?? 0) + read.Staged.Count; left > 0; left--)
            texts.Enqueue(reader.Text(ConfigurationCodec.TextBytesMax));
        return read with
        {
            Datacenters = DatacenterLayout.Of(texts.Dequeue()),
            NextDatacenters = DatacenterLayout.Of(texts.Dequeue()),
            Members = [.. read.Members.Select(Placed)],
            Next = read.Next?.Select(Placed).ToArray(),
            Staged = [.. read.Staged.Select(change => change.Member is { } member
                ? change with { Member = Placed(member) }
                : change with { Datacenters = DatacenterLayout.Of(texts.Dequeue()) })],
        };

        RingMember Placed(RingMember member) => member with { Datacenter = texts.Dequeue() is { Length: > 0 } name ? name : null };
    }
}
