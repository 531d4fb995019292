using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The reports on data directories, between the protocol's records and the wire's.</summary>
internal static class DirectoryMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<DirectoryReport>
        {
            Case = BodyCase.DirectoryReport,
            Version = WireCodec.VersionOfPromptReaping,
            TakenBy = [ActorRole.Directories],
            Class = ClassRules.Control,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, report, _) => envelope.DirectoryReport = ToProto(report),
            FromProto = (envelope, sender) => FromProto(envelope.DirectoryReport, sender),
        },
    ];

    private static V1.DirectoryReport ToProto(DirectoryReport report) => new()
    {
        Directory = report.Directory,
        Epoch = report.Epoch,
        Traits = (uint)report.Traits,
        Table = Fields.Opaque(report.Table),
        Admits = report.Admits,
        WantsReply = report.WantsReply,
    };

    private static DirectoryReport FromProto(V1.DirectoryReport report, NodeId sender) =>
        new(sender, report.Directory, Fields.EpochOf(report.Epoch), (DirectoryTraits)report.Traits, report.Table.Memory)
        {
            Admits = report.Admits,
            WantsReply = report.WantsReply,
        };
}
