using System.Diagnostics.CodeAnalysis;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The encoding of configurations for decisions, disks and messages. It is canonical: equal configurations have equal bytes.
/// </summary>
/// <remarks>
/// Layout: a version byte; epoch (varint), cluster id (8 bytes), partitions, replica count, ring epoch (varints), phase,
/// whether it is taken back (one byte each); the members; 0, or 1 and the next members; the members declared dead; the
/// staged changes. Lists are preceded by their count, texts by their length. That is version 1, without leases of worker
/// numbers. Version 2 appends the number of lease epochs, the number of worker numbers (varints), the id layout, the floor
/// (varint), and the leases. Version 3 appends to each lease its process (8 bytes) and whether it is given up (one byte), precedes
/// the leases by 0, or by 1 when there are any, and ends with the names of the moved members and moved next members. It is used as
/// soon as a configuration has any of these. Version 4 appends the required and the active format level (one byte each) and the two
/// epochs of <see cref="ClusterFormats"/> (varints). It is used once a level above 1 is required, so that older releases refuse it.
/// Version 5 appends the next N, or 0, and a staged change of N ends with its N (varints). It is used only while N is to change.
/// Version 6 appends the number of lease epochs (varint) and the buckets (<see cref="BucketCodec"/>), once these have changed.
/// Version 7 appends the datacenters (<see cref="DatacenterCodec"/>). It is used only by a configuration that names one.
/// Version 8 appends the <see cref="MajorityRule"/> (one byte), if there is one.
/// Version 9 appends the <see cref="ClusterSecret"/> (16 bytes), if there is one.
/// Version 10 precedes the secret by 1, or has 0 in its place, and appends the sizes of the buckets that evict, if there are any.
/// Version 11 appends the histories of the buckets, if there are any.
/// Version 12 appends the generation of the replicated logs (varint), in a cluster that has them.
/// If the highest bit of the version byte is set, the three <see cref="NumberFloors"/> (varints) follow that byte.
/// </remarks>
public static class ConfigurationCodec
{
    /// <summary>The maximum encoded size in bytes; well below the limits of a message, a decided value and a durable fact.</summary>
    public const int ValueBytesMax = 512 * 1024;

    /// <summary>The maximum length of a name, zone or endpoint in bytes of UTF-8.</summary>
    public const int TextBytesMax = 255;

    /// <summary>The maximum number of staged changes.</summary>
    public const int StagedMax = RingTopology.MembersMax;

    private const byte FloorsBit = 0x80;
    private const byte WithoutLeases = 1;
    private const byte WithLeases = 2;
    private const byte WithMoves = 3;
    private const byte WithFormats = 4;
    private const byte WithNextReplicas = 5;
    private const byte WithBuckets = 6;
    private const byte WithDatacenters = 7;
    private const byte WithMajorityRule = 8;
    private const byte WithSecret = 9;
    private const byte WithCaches = 10;
    private const byte WithHistories = 11;
    private const byte WithLogs = 12;

    public static ReadOnlyMemory<byte> Encode(ClusterConfiguration configuration)
    {
        var writer = new ByteWriter(256);
        byte version = VersionOf(configuration);
        WriteHead(ref writer, version, configuration.Floors);
        writer.VarInt((ulong)configuration.Epoch);
        writer.UInt64(configuration.ClusterId);
        writer.VarInt((ulong)configuration.Partitions);
        writer.VarInt((ulong)configuration.ReplicaCount);
        writer.VarInt((ulong)configuration.RingEpoch);
        writer.Byte((byte)configuration.Phase);
        writer.Byte(configuration.IsTakenBack ? (byte)1 : (byte)0);
        WriteMembers(ref writer, configuration.Members);
        writer.Byte(configuration.Next is null ? (byte)0 : (byte)1);
        if (configuration.Next is { } next)
            WriteMembers(ref writer, next);
        writer.VarInt((ulong)configuration.Gone.Count);
        foreach (NodeId gone in configuration.Gone)
            writer.Text(gone.Name);
        writer.VarInt((ulong)configuration.Staged.Count);
        foreach (StagedChange change in configuration.Staged)
            WriteChange(ref writer, change);
        if (version >= WithMoves)
            writer.Byte(configuration.Workers is null ? (byte)0 : (byte)1);
        if (configuration.Workers is { } workers)
            WriteWorkers(ref writer, configuration.LeaseEpochs, workers, version >= WithMoves);
        if (version >= WithMoves)
        {
            WriteMoved(ref writer, configuration.Members);
            WriteMoved(ref writer, configuration.Next ?? []);
        }

        if (version >= WithFormats)
            WriteFormats(ref writer, configuration.Formats);
        if (version >= WithNextReplicas)
            writer.VarInt((ulong)(configuration.NextReplicaCount ?? 0));
        if (version >= WithBuckets)
        {
            writer.VarInt((ulong)configuration.LeaseEpochs);
            BucketCodec.Write(ref writer, configuration.Buckets);
        }

        if (version >= WithDatacenters)
            DatacenterCodec.Write(ref writer, configuration);
        if (version >= WithMajorityRule)
            writer.Byte((byte)configuration.Buckets.MajorityRule);
        if (version >= WithCaches)
            writer.Byte(configuration.Secret is null ? (byte)0 : (byte)1);
        if (configuration.Secret is { } secret)
        {
            writer.UInt64(secret.High);
            writer.UInt64(secret.Low);
        }

        if (version >= WithCaches)
            BucketCodec.WriteSizes(ref writer, configuration.Buckets);
        if (version >= WithHistories)
            BucketCodec.WriteHistories(ref writer, configuration.Buckets);
        if (version >= WithLogs)
            writer.VarInt((ulong)configuration.Generation);
        return writer.Written;
    }

    /// <summary>Decodes bytes from an untrusted source. False when they are not a valid configuration in its canonical encoding.</summary>
    public static bool TryDecode(ReadOnlyMemory<byte> bytes, [NotNullWhen(true)] out ClusterConfiguration? configuration)
    {
        configuration = null;
        if (bytes.Length is 0 or > ValueBytesMax)
            return false;
        var reader = new ByteReader(bytes);
        (byte version, NumberFloors floors) = ReadHead(ref reader);
        if (version is < WithoutLeases or > WithLogs)
            return false;
        ClusterConfiguration read = Read(ref reader) with { Floors = floors };
        if (version == WithLeases || (version >= WithMoves && reader.Byte() != 0))
            read = read with { LeaseEpochs = (long)reader.VarInt(), Workers = ReadWorkers(ref reader, version >= WithMoves) };
        if (version >= WithMoves)
            read = read with { Members = ReadMoved(ref reader, read.Members), Next = ReadMovedNext(ref reader, read.Next) };
        if (version >= WithFormats)
            read = read with { Formats = ReadFormats(ref reader) };
        if (version >= WithNextReplicas && reader.Count(RingTopology.ReplicaCountMax) is > 0 and var replicas)
            read = read with { NextReplicaCount = replicas };
        if (version >= WithBuckets)
            read = read with { LeaseEpochs = (long)reader.VarInt(), Buckets = BucketCodec.Read(ref reader) };
        if (version >= WithDatacenters)
            read = DatacenterCodec.Read(ref reader, read);
        if (version >= WithMajorityRule)
            read = read with { Buckets = BucketCodec.ReadRule(ref reader, read.Buckets) };
        if (version == WithSecret || (version >= WithCaches && reader.Byte() != 0))
            read = read with { Secret = new ClusterSecret(reader.UInt64(), reader.UInt64()) };
        if (version >= WithCaches)
            read = read with { Buckets = BucketCodec.ReadSizes(ref reader, read.Buckets) };
        if (version >= WithHistories)
            read = read with { Buckets = BucketCodec.ReadHistories(ref reader, read.Buckets) };
        if (version >= WithLogs)
            read = read with { Generation = (long)reader.VarInt() };
        if (!reader.IsComplete || ConfigurationRules.Problems(read).Count > 0)
            return false;

        // Rejects non-canonical input that the reader accepts, such as texts that are not UTF-8.
        if (!Encode(read).Span.SequenceEqual(bytes.Span))
            return false;
        configuration = read;
        return true;
    }

    internal static bool IsText(string text) => Encoding.UTF8.GetByteCount(text) <= TextBytesMax;

    private static void WriteHead(ref ByteWriter writer, byte version, NumberFloors floors)
    {
        writer.Byte(floors == NumberFloors.None ? version : (byte)(version | FloorsBit));
        if (floors == NumberFloors.None)
            return;
        writer.VarInt(floors.Round);
        writer.VarInt((ulong)floors.Counter);
        writer.VarInt((ulong)floors.Millis);
    }

    private static (byte Version, NumberFloors Floors) ReadHead(ref ByteReader reader)
    {
        byte head = reader.Byte();
        return head < FloorsBit
            ? (head, NumberFloors.None)
            : ((byte)(head - FloorsBit), new NumberFloors(reader.VarInt(), (long)reader.VarInt(), (long)reader.VarInt()));
    }

    private static ClusterConfiguration Read(ref ByteReader reader)
    {
        long epoch = (long)reader.VarInt();
        ulong clusterId = reader.UInt64();
        int partitions = reader.Count(Token.PartitionsMax);
        int replicaCount = reader.Count(RingTopology.ReplicaCountMax);
        long ringEpoch = (long)reader.VarInt();
        var phase = (TopologyPhase)reader.Byte();
        bool isTakenBack = reader.Byte() != 0;
        RingMember[] members = ReadMembers(ref reader);
        RingMember[]? next = reader.Byte() == 0 ? null : ReadMembers(ref reader);
        List<NodeId> gone = reader.List(2 * RingTopology.MembersMax, ReadNode);
        List<StagedChange> staged = reader.List(StagedMax, ReadChange);
        return new ClusterConfiguration(epoch, clusterId, partitions, replicaCount, members)
        {
            Phase = phase,
            IsTakenBack = isTakenBack,
            Next = next,
            Gone = gone,
            Staged = staged,
            RingEpoch = ringEpoch,
        };
    }

    private static byte VersionOf(ClusterConfiguration configuration)
    {
        if (configuration.Generation != 0)
            return WithLogs;
        if (configuration.Buckets.HasHistories)
            return WithHistories;
        if (configuration.Buckets.HasCaches)
            return WithCaches;
        if (configuration.Secret is not null)
            return WithSecret;
        if (configuration.Buckets.MajorityRule != MajorityRule.None)
            return WithMajorityRule;
        if (DatacenterRules.AreNamedIn(configuration))
            return WithDatacenters;
        if (configuration.Buckets.Epoch != 0)
            return WithBuckets;
        if (ReplicaCountRules.WantedIn(configuration) is not null)
            return WithNextReplicas;
        if (configuration.Formats != ClusterFormats.Baseline)
            return WithFormats;
        bool isMoved = configuration.Members.Any(member => member.IsMoved) || configuration.Next?.Any(member => member.IsMoved) == true;
        if (isMoved || configuration.Workers?.Leases.Any(lease => lease.Process != 0 || lease.IsGivenUp) == true)
            return WithMoves;
        return configuration.Workers is null ? WithoutLeases : WithLeases;
    }

    private static void WriteFormats(ref ByteWriter writer, ClusterFormats formats)
    {
        writer.Byte((byte)formats.Required);
        writer.Byte((byte)formats.Active);
        writer.VarInt((ulong)formats.ActiveSince);
        writer.VarInt((ulong)formats.OwnersEpoch);
    }

    private static ClusterFormats ReadFormats(ref ByteReader reader) =>
        new((FormatLevel)reader.Byte(), (FormatLevel)reader.Byte(), (long)reader.VarInt(), (long)reader.VarInt());

    private static void WriteMoved(ref ByteWriter writer, IReadOnlyList<RingMember> members)
    {
        writer.VarInt((ulong)members.Count(member => member.IsMoved));
        foreach (RingMember member in members.Where(static member => member.IsMoved))
            writer.Text(member.Node.Name);
    }

    private static RingMember[] ReadMoved(ref ByteReader reader, IReadOnlyList<RingMember> members)
    {
        HashSet<NodeId> moved = [.. reader.List(RingTopology.MembersMax, ReadNode)];
        return [.. members.Select(member => member with { IsMoved = moved.Contains(member.Node) })];
    }

    private static RingMember[]? ReadMovedNext(ref ByteReader reader, IReadOnlyList<RingMember>? next)
    {
        RingMember[] read = ReadMoved(ref reader, next ?? []);
        return next is null ? null : read;
    }

    private static void WriteWorkers(ref ByteWriter writer, long leaseEpochs, WorkerLeases workers, bool withProcesses)
    {
        writer.VarInt((ulong)leaseEpochs);
        writer.VarInt((ulong)workers.Count);
        writer.Text(workers.Layout);
        writer.VarInt((ulong)workers.FloorMillis);
        writer.VarInt((ulong)workers.Leases.Count);
        foreach (WorkerLease lease in workers.Leases)
        {
            writer.VarInt((ulong)lease.Worker);
            writer.Text(lease.Node.Name);
            writer.UInt64(lease.StoreId);
            writer.VarInt((ulong)lease.FromMillis);
            writer.VarInt((ulong)lease.UntilMillis);
            if (!withProcesses)
                continue;
            writer.UInt64(lease.Process);
            writer.Byte(lease.IsGivenUp ? (byte)1 : (byte)0);
        }
    }

    private static WorkerLeases ReadWorkers(ref ByteReader reader, bool withProcesses)
    {
        int count = reader.Count(WorkerLeases.CountMax);
        string layout = reader.Text(TextBytesMax);
        long floor = (long)reader.VarInt();
        var leases = new List<WorkerLease>();
        for (int left = reader.Count(WorkerLeases.LeasesMax); left > 0 && !reader.Failed; left--)
        {
            int worker = reader.Count(WorkerLeases.CountMax);
            NodeId node = ReadNode(ref reader);
            var lease = new WorkerLease(worker, node, reader.UInt64(), (long)reader.VarInt(), (long)reader.VarInt());
            leases.Add(withProcesses ? lease with { Process = reader.UInt64(), IsGivenUp = reader.Byte() != 0 } : lease);
        }

        return new WorkerLeases(count, layout, floor, leases);
    }

    private static void WriteMembers(ref ByteWriter writer, IReadOnlyList<RingMember> members)
    {
        writer.VarInt((ulong)members.Count);
        foreach (RingMember member in members)
            WriteMember(ref writer, member);
    }

    private static RingMember[] ReadMembers(ref ByteReader reader) => [.. reader.List(RingTopology.MembersMax, ReadMember)];

    private static NodeId ReadNode(ref ByteReader reader) => new(reader.Text(TextBytesMax));

    private static void WriteMember(ref ByteWriter writer, RingMember member)
    {
        writer.Text(member.Node.Name);
        writer.UInt64(BitConverter.DoubleToUInt64Bits(member.Weight));
        writer.Text(member.Zone);
        writer.Text(member.Endpoint);
        writer.Text(member.Http);
        writer.Text(member.Place);
        writer.UInt64(member.StoreId);
    }

    private static RingMember ReadMember(ref ByteReader reader)
    {
        NodeId node = ReadNode(ref reader);
        double weight = BitConverter.UInt64BitsToDouble(reader.UInt64());
        string zone = reader.Text(TextBytesMax);
        string endpoint = reader.Text(TextBytesMax);
        string http = reader.Text(TextBytesMax);
        string place = reader.Text(TextBytesMax);
        return new RingMember(node, weight, zone) { Endpoint = endpoint, Http = http, Place = place, StoreId = reader.UInt64() };
    }

    private static void WriteChange(ref ByteWriter writer, StagedChange change)
    {
        writer.Byte((byte)change.Kind);
        writer.Text(change.Node.Name);
        writer.Byte(change.IsDead ? (byte)1 : (byte)0);
        writer.Byte(change.Member is null ? (byte)0 : (byte)1);
        if (change.Member is { } member)
            WriteMember(ref writer, member);
        if (change.Kind == ChangeKind.Replicas)
            writer.VarInt((ulong)(change.ReplicaCount ?? 0));
    }

    private static StagedChange ReadChange(ref ByteReader reader)
    {
        var kind = (ChangeKind)reader.Byte();
        NodeId node = ReadNode(ref reader);
        bool isDead = reader.Byte() != 0;
        RingMember? member = reader.Byte() == 0 ? null : ReadMember(ref reader);
        int? replicas = kind == ChangeKind.Replicas ? reader.Count(RingTopology.ReplicaCountMax) : null;
        return new StagedChange(kind, node, member, isDead) { ReplicaCount = replicas };
    }
}
