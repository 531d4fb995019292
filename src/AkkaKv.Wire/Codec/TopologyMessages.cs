using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>What the members tell each other of who belongs.</summary>
internal static class TopologyMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<TopologyDigest>
        {
            Case = BodyCase.TopologyDigest,
            Version = 2,
            TakenBy = [ActorRole.Topology],
            Class = ClassRules.Data,
            Response = new(typeof(TopologyNews), digest => digest.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, digest, sender) => envelope.TopologyDigest = ToProto(digest, sender),
            FromProto = (envelope, sender) => FromProto(envelope.TopologyDigest, sender),
        },
        new MessageRegistration<TopologyNews>
        {
            Case = BodyCase.TopologyNews,
            Version = 2,
            TakenBy = [ActorRole.Topology],
            Class = ClassRules.Bulk,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, news, _) => envelope.TopologyNews = ToProto(news),
            FromProto = (envelope, _) => FromProto(envelope.TopologyNews),
        },
        new MessageRegistration<TopologyPollRequest>
        {
            Case = BodyCase.TopologyPollRequest,
            Version = 2,
            TakenBy = [ActorRole.Topology],
            Class = ClassRules.Data,
            Response = new(typeof(TopologyPollResponse), poll => poll.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, poll, sender) => envelope.TopologyPollRequest = ToProto(poll, sender),
            FromProto = (envelope, sender) => FromProto(envelope.TopologyPollRequest, sender),
        },
        new MessageRegistration<TopologyPollResponse>
        {
            Case = BodyCase.TopologyPollResponse,
            Version = 2,
            TakenBy = [ActorRole.Topology, ActorRole.Request],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, status, sender) => envelope.TopologyPollResponse = ToProto(status, sender),
            FromProto = (envelope, sender) => FromProto(envelope.TopologyPollResponse, sender),
        },
    ];

    private const ulong CountMax = 1UL << 52;

    public static V1.TopologyDigest ToProto(TopologyDigest digest, NodeId sender) =>
        new() { Epoch = (ulong)digest.Epoch, ReplyTo = Fields.ToProto(digest.ReplyTo, sender) };

    public static TopologyDigest FromProto(V1.TopologyDigest digest, NodeId sender) =>
        new(EpochOf(digest.Epoch), Fields.FromProto(digest.ReplyTo, sender));

    public static V1.TopologyNews ToProto(TopologyNews news) =>
        new() { Configuration = Fields.Opaque(ConfigurationCodec.Encode(news.Configuration)) };

    public static TopologyNews FromProto(V1.TopologyNews news)
    {
        bool isSound = ConfigurationCodec.TryDecode(news.Configuration.Memory, out ClusterConfiguration? configuration);
        Fields.Require(
            isSound && configuration is not null, "a configuration is sound and in its one encoding; bytes", news.Configuration.Length);
        return new TopologyNews(configuration);
    }

    public static V1.TopologyPollRequest ToProto(TopologyPollRequest poll, NodeId sender) =>
        new() { Epoch = (ulong)poll.Epoch, AllEntered = poll.AllEntered, ReplyTo = Fields.ToProto(poll.ReplyTo, sender) };

    public static TopologyPollRequest FromProto(V1.TopologyPollRequest poll, NodeId sender) =>
        new(EpochOf(poll.Epoch), poll.AllEntered, Fields.FromProto(poll.ReplyTo, sender));

    // The name does not travel: the connection knows it.
    public static V1.TopologyPollResponse ToProto(TopologyPollResponse status, NodeId sender)
    {
        Invariant.Require(status.From == sender, "a node tells its status in its own name", status.From);
        EpochWork work = status.Work;
        return new V1.TopologyPollResponse
        {
            Workers = status.Workers is { } need ? ToProto(need) : null,
            Formats = (uint)status.Formats,
            Epoch = (ulong)status.Epoch,
            EnteredEpoch = (ulong)status.EnteredEpoch,
            StoreId = status.StoreId,
            Work = new V1.EpochWork
            {
                Epoch = (ulong)work.Epoch,
                IsDone = work.IsDone,
                PartitionsDone = (uint)work.PartitionsDone,
                Partitions = (uint)work.Partitions,
                KeysMoved = (ulong)work.KeysMoved,
                BytesMoved = (ulong)work.BytesMoved,
                BytesPerSecond = (ulong)work.BytesPerSecond,
                Waiting = ReasonFields.TextOf(work.Waiting),
                Reasons = { ReasonFields.ToProto(work.Waiting) },
            },
        };
    }

    public static TopologyPollResponse FromProto(V1.TopologyPollResponse status, NodeId sender)
    {
        V1.EpochWork? work = status.Work;
        Fields.Require(work is not null, "a status tells the work", "none");
        Fields.Require(
            status.EnteredEpoch <= status.Epoch && work.Epoch <= status.Epoch,
            "a node enters, and works for, an epoch that is on its disk",
            (status.Epoch, status.EnteredEpoch, work.Epoch));
        return new TopologyPollResponse(sender, EpochOf(status.Epoch), EpochOf(status.EnteredEpoch), status.StoreId, new EpochWork(
            EpochOf(work.Epoch),
            work.IsDone,
            Fields.IntOf(work.PartitionsDone, 0, Token.PartitionsMax, "at most 65536 partitions are done"),
            Fields.IntOf(work.Partitions, 0, Token.PartitionsMax, "there are at most 65536 partitions"),
            CountOf(work.KeysMoved),
            CountOf(work.BytesMoved),
            CountOf(work.BytesPerSecond),
            ReasonFields.FromProto(work.Waiting, work.Reasons)))
        {
            Workers = status.Workers is { } need ? FromProto(need) : null,

            // A later release allows levels that this one does not know.
            Formats = (FormatLevel)Math.Min(status.Formats, (uint)FormatLevels.Newest),
        };
    }

    private static V1.WorkerNeed ToProto(WorkerNeed need)
    {
        var told = new V1.WorkerNeed
        {
            Count = (uint)need.Count,
            Layout = need.Layout,
            NowMillis = (ulong)need.NowMillis,
            Process = need.Process,
        };
        if (need.ByHand is { } worker)
            told.ByHand = (uint)worker;
        if (need.GivesUp is { } other)
            told.GivesUp = (uint)other;
        return told;
    }

    private static WorkerNeed FromProto(V1.WorkerNeed need)
    {
        Fields.Require(need.NowMillis <= WorkerLeases.MillisMax, "a clock shows a moment before the year 10000", need.NowMillis);
        return new WorkerNeed(
            Fields.IntOf(need.Count, 0, WorkerLeases.CountMax, "a layout has at most 2^20 worker numbers"),
            Fields.TextOf(need.Layout, ConfigurationCodec.TextBytesMax, "a layout has at most 255 characters"),
            need.HasByHand ? WorkerOf(need.ByHand) : null,
            (long)need.NowMillis)
        {
            Process = need.Process,
            GivesUp = need.HasGivesUp ? WorkerOf(need.GivesUp) : null,
        };
    }

    private static int WorkerOf(uint worker) =>
        Fields.IntOf(worker, 0, WorkerLeases.CountMax - 1, "a worker number is less than 2^20");

    private static long EpochOf(ulong epoch)
    {
        Fields.Require(epoch <= (ulong)ConfigurationRules.EpochMax, "an epoch is at most 2^48", epoch);
        return (long)epoch;
    }

    // Reports add up the counts of all members.
    private static long CountOf(ulong count)
    {
        Fields.Require(count <= CountMax, "a count is at most 2^52", count);
        return (long)count;
    }
}
