using AkkaKv.Api;
using AkkaKv.Node.Services;
using AkkaKv.Storage;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Node.Tests.Node;

/// <summary>A backup that was killed must not hold the files of the log, or a place among the checkpoints.</summary>
public sealed class CheckpointServiceTests : IDisposable
{
    private const string Segment = "segment-0000000001.log";

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkakv-checkpoints-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public async Task A_checkpoint_expires_unless_it_is_read_and_then_frees_its_place()
    {
        var clock = new FakeTimeProvider();
        var options = new StoreOptions { Node = "a", Cluster = "test", Time = TimeProvider.System, DrawId = () => 7, SegmentBytes = 1 << 20 };
        using var store = LogStore.Open(_directory.FullName, options, loops: 1, _ => 0);
        var service = new CheckpointService(store, clock);
        var ids = new List<string>();
        while (ids.Count < 4)
            ids.Add((await service.OpenCheckpointAsync()).Value.Id);
        (await service.OpenCheckpointAsync()).Error!.Code.ShouldBe(KvErrorCode.Busy);

        clock.Advance(TimeSpan.FromSeconds(90));
        (await service.ReadCheckpointAsync(ids[0], Segment, 0)).Value.ShouldNotBeEmpty();
        clock.Advance(TimeSpan.FromSeconds(90));

        (await service.ReadCheckpointAsync(ids[0], Segment, 0)).Value.ShouldNotBeEmpty();
        (await service.ReadCheckpointAsync(ids[1], Segment, 0)).Error.ShouldNotBeNull();
        (await service.OpenCheckpointAsync()).Error.ShouldBeNull();
        clock.Advance(TimeSpan.FromMinutes(2));
    }
}
