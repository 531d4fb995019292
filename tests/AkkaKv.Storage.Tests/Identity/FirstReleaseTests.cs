using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests.Identity;

public sealed class FirstReleaseTests : IDisposable
{
    private static readonly ClusterConfiguration Founded =
        ConfigurationSteps.Found(TopologyActor.FirstOf(new RingTopology(1, 8, 1, [new RingMember(new NodeId("a"))])), clusterId: 7, _ => 1);

    private readonly TemporaryDirectory _work = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    public void A_directory_from_before_strong_keys_votes_without_catching_up() => MayVoteWithout(["origin", "synced"], Founded).ShouldBeTrue();

    [Fact]
    public void A_directory_of_a_later_release_must_catch_up() => MayVoteWithout([], Founded).ShouldBeFalse();

    [Fact]
    public void So_must_one_that_has_only_lost_its_unsynced_files()
    {
        ClusterConfiguration rising = Founded with { Formats = ClusterFormats.Baseline with { Required = FormatLevels.Newest } };
        MayVoteWithout(["origin", "synced"], rising).ShouldBeFalse();
        MayVoteWithout(["origin", "synced"], Founded, DirectoryRecord.FactName).ShouldBeFalse();
    }

    private bool MayVoteWithout(string[] files, ClusterConfiguration configuration, string otherFact = "other")
    {
        string directory = Path.Combine(_work.Path, Guid.NewGuid().ToString("N"));
        using (LogStore first = LogStore.Open(directory, RealStore.Options(), 1, _ => 0))
        {
            var driver = new RealStore(first, loops: 1);
            driver.SubmitFact(TopologyActor.FactName, ConfigurationCodec.Encode(configuration).ToArray());
            driver.SubmitFact(otherFact, [1]);
            driver.EndTurn(0);
        }

        Array.ForEach(files, file => File.Delete(Path.Combine(directory, file)));
        using LogStore store = LogStore.Open(directory, RealStore.Options(), 1, _ => 0);
        return store.TryReadFact(RecoveryActor.FactName, out ReadOnlyMemory<byte> fact)
            && fact.Span.SequenceEqual(RecoveryActor.FactOf(store.Identity.VoterId));
    }
}
