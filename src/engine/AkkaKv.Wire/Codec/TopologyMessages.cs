using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Wire.Codec;

/// <summary>What the members tell each other of who belongs.</summary>
internal static class TopologyMessages
{
    private const ulong CountMax = 1UL << 52;

    [Converts]
    public static V1.TopologyNews ToProto(TopologyNews news) =>
        new() { Configuration = Fields.Opaque(ConfigurationCodec.Encode(news.Configuration)) };

    [Converts]
    public static TopologyNews FromProto(V1.TopologyNews news)
    {
        bool isSound = ConfigurationCodec.TryDecode(news.Configuration.Memory, out ClusterConfiguration? configuration);
        Fields.Require(
            isSound && configuration is not null, "a configuration is sound and in its one encoding; bytes", news.Configuration.Length);
        return new TopologyNews(configuration);
    }

    [Checks]
    public static void Check(TopologyPollResponse status) => Fields.Require(
        status.EnteredEpoch <= status.Epoch && status.Work.Epoch <= status.Epoch,
        "a node enters, and works for, an epoch that is on its disk",
        (status.Epoch, status.EnteredEpoch, status.Work.Epoch));

    // A later release allows levels that this one does not know.
    [Converts]
    public static FormatLevel LevelOf(uint level) => (FormatLevel)Math.Min(level, (uint)FormatLevels.Newest);

    [Converts]
    public static V1.EpochWork ToProto(EpochWork work) => new()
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
    };

    [Converts]
    public static EpochWork FromProto(V1.EpochWork? work)
    {
        Fields.Require(work is not null, "a status tells the work", "none");
        return new EpochWork(
            EpochOf(work.Epoch),
            work.IsDone,
            Fields.IntOf(work.PartitionsDone, 0, Token.PartitionsMax, "at most 65536 partitions are done"),
            Fields.IntOf(work.Partitions, 0, Token.PartitionsMax, "there are at most 65536 partitions"),
            CountOf(work.KeysMoved),
            CountOf(work.BytesMoved),
            CountOf(work.BytesPerSecond),
            ReasonFields.FromProto(work.Waiting, work.Reasons));
    }

    [Checks]
    public static void Check(V1.WorkerNeed need)
    {
        uint worker = Math.Max(need.ByHand, need.GivesUp);
        Fields.Require(worker < WorkerLeases.CountMax, "a worker number is less than 2^20", worker);
        Fields.Require(need.Count <= WorkerLeases.CountMax, "a layout has at most 2^20 worker numbers", need.Count);
        Fields.TextOf(need.Layout, ConfigurationCodec.TextBytesMax, "a layout has at most 255 characters");
        Fields.Require(need.NowMillis <= WorkerLeases.MillisMax, "a clock shows a moment before the year 10000", need.NowMillis);
    }

    [Checks("Epoch")]
    public static long EpochOf(ulong epoch)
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
