using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Tests.Index;

/// <summary>Tests that measure the memory of the whole process run while no other test does.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class MemoryMeasurements
{
    public const string Name = "memory measurements";
}

[Collection(MemoryMeasurements.Name)]
public class KeyIndexMemoryTests(ITestOutputHelper output)
{
    private const int BytesPerKeyMax = 64;

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_key_costs_at_most_64_bytes_beyond_itself_at_every_size()
    {
        const int keys = 1_000_000;
        const int keyBytes = 21;
        var index = new KeyIndex(new FileUse(), partitions: 256);
        var key = new byte[keyBytes];
        (key[0], key[1]) = (1, (byte)'b');
        double worst = 0;
        long before = GC.GetTotalMemory(forceFullCollection: true);
        for (int i = 1; i <= keys; i++)
        {
            BinaryPrimitives.WriteInt32LittleEndian(key.AsSpan(2), i);
            var expiring = new IndexState(Presence.Plain, (ulong)i, ExpiresAtMillis: i);
            index.SetLife(index.Put(key, StoreKey.HashOf(key), new LogPosition(1, (uint)i), 100, expiring), new RecordLife(i, IsDead: false));
            if (i >= 100_000 && i % 1000 == 0)
                worst = Math.Max(worst, (double)index.Bytes / i);
        }

        double accounted = ((double)index.Bytes / keys) - keyBytes;
        double allocated = ((double)(GC.GetTotalMemory(forceFullCollection: true) - before) / keys) - keyBytes;
        GC.KeepAlive(index);
        output.WriteLine(
            $"per key beyond the key: {accounted:F2} bytes accounted, {allocated:F2} allocated, {worst - keyBytes:F2} at the peak");
        accounted.ShouldBeLessThanOrEqualTo(BytesPerKeyMax);
        allocated.ShouldBeLessThanOrEqualTo(BytesPerKeyMax);
        (worst - keyBytes).ShouldBeLessThanOrEqualTo(BytesPerKeyMax);
    }
}
