using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests.Log;

public class OpeningMemoryTests
{
    [Fact]
    public void An_opening_does_not_load_a_segment_into_the_managed_heap()
    {
        using var directory = new TemporaryDirectory();
        StoreOptions options = RealStore.Options() with { SegmentBytes = 16 << 20 };
        long before = GC.GetAllocatedBytesForCurrentThread();
        using var store = LogStore.Open(directory.Path, options, loops: 1, static _ => 0);
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(options.SegmentBytes / 4);
    }
}
