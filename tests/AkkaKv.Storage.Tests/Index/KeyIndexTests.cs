using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Tests.Index;

public class KeyIndexTests
{
    [Theory]
    [InlineData(11, 0xFF00_00FF_0000_0000)]
    [InlineData(12, 0xF000_0000_0000_0000)]
    [InlineData(13, 0xFFFF_FFFF_FFFF_FFFF)]
    [InlineData(14, 0)]
    public void The_index_agrees_with_a_dictionary(ulong seed, ulong mask)
    {
        var random = new RandomSource(seed);
        var index = new KeyIndex(new FileUse(), mask);
        var twin = new Dictionary<string, (LogPosition At, int Bytes)>(StringComparer.Ordinal);
        for (int step = 0; step < 20_000; step++)
        {
            string name = "key-" + random.Next(5000);
            byte[] key = Encoding.ASCII.GetBytes(name);
            // Few distinct hashes: keys that collide in all 32 bits must still be told apart.
            ulong hash = StableHash.Of(key) & mask;
            switch (random.Next(step < 10_000 ? 4 : 3))
            {
                case 0:
                    index.Remove(key, hash).ShouldBe(twin.Remove(name), $"seed {seed}, step {step}");
                    break;
                case 1:
                    break;
                default:
                    var place = (new LogPosition(1 + (uint)random.Next(9), (uint)random.Next(1000)), 24 + random.Next(1000));
                    index.Put(key, hash, place.Item1, place.Item2);
                    twin[name] = place;
                    break;
            }

            bool found = index.TryFind(key, hash, out LogPosition at, out int bytes);
            found.ShouldBe(twin.TryGetValue(name, out (LogPosition At, int Bytes) expected), $"seed {seed}, step {step}");
            (at, bytes).ShouldBe(expected, $"seed {seed}, step {step}");
            index.RefersTo(expected.At, key, hash).ShouldBe(found, $"seed {seed}, step {step}");
            index.RefersTo(new LogPosition(10, expected.At.Offset), key, hash).ShouldBeFalse($"seed {seed}, step {step}");
        }

        index.Count.ShouldBe(twin.Count);
        index.LiveBytes.ShouldBe(twin.Values.Sum(place => (long)place.Bytes));
    }

    [Fact]
    public void Keys_of_every_length_fit_the_arena()
    {
        var index = new KeyIndex(new FileUse());
        for (int length = 1; length <= StoreKey.BytesMax; length += 1 + (length / 1024))
        {
            byte[] key = Enumerable.Repeat((byte)length, length).ToArray();
            index.Put(key, StableHash.Of(key), new LogPosition(1, (uint)length), length);
        }

        for (int length = 1; length <= StoreKey.BytesMax; length += 1 + (length / 1024))
        {
            byte[] key = Enumerable.Repeat((byte)length, length).ToArray();
            index.TryFind(key, StableHash.Of(key), out _, out int bytes).ShouldBeTrue();
            bytes.ShouldBe(length);
        }
    }
}
