using AkkaKv.Commands.Values;
using AkkaKv.Redis.Tests.Collections;

namespace AkkaKv.Redis.Tests.Values;

public sealed class BitCommandTests
{
    [Fact]
    public void Counts_and_searches_equal_those_of_single_bits()
    {
        for (int seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            byte usual = seed % 2 == 0 ? byte.MinValue : byte.MaxValue;
            byte[] bytes = [.. Enumerable.Range(0, random.Next(1, 60)).Select(_ => random.Next(20) == 0 ? (byte)random.Next() : usual)];
            int first = random.Next(8 * bytes.Length), last = random.Next(first, 8 * bytes.Length);
            int[] bits = [.. Enumerable.Range(first, last - first + 1).Select(at => (bytes[at / 8] >> (7 - (at % 8))) & 1)];
            KeyState key = StateOf(bytes);

            key.Send($"bitcount k {first} {last} bit; bitpos k 0 {first} {last} bit; bitpos k 1 {first} {last} bit")
                .ShouldBe($":{bits.Sum()} :{PlaceOf(0)} :{PlaceOf(1)}", $"seed {seed}");

            int PlaceOf(int bit) => bits.Contains(bit) ? first + Array.IndexOf(bits, bit) : -1;
        }
    }

    [Theory]
    [InlineData("setbit k 7 1", true, false)]
    [InlineData("setbit k 7 1", false, true)]
    [InlineData("setbit k 7 0", true, true)]
    [InlineData("setbit k 8 0", true, true)]
    public void An_ordered_SETBIT_that_changes_nothing_writes_nothing(string command, bool isOrdered, bool writes)
    {
        KeyState key = StateOf([1]);
        key.IsOrdered = isOrdered;

        key.Send(command);

        key.IsChanged.ShouldBe(writes);
    }

    private static KeyState StateOf(byte[] bytes) => new(new StoredValue(bytes), now: 1000, valueBytesMax: 128) { Draw = new Random(1).Next };
}
