using System.Numerics;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Tests.Values;

/// <summary>Code that handles many bits at once, against twins that take one at a time.</summary>
public sealed class ArithmeticTests
{
    [Fact]
    public void Blocks_of_words_have_as_many_bits_as_their_words()
    {
        var random = new Random(1);
        for (int length = 0; length < 300; length++)
        {
            ulong[] words = [.. Enumerable.Range(0, length).Select(_ => length % 3 == 0 ? ulong.MaxValue : (ulong)random.NextInt64() * 3)];

            BitCount.Of(words).ShouldBe(words.Sum(BitOperations.PopCount), $"{length} words");
        }
    }

    [Fact]
    public void A_dense_sketch_keeps_each_of_its_registers()
    {
        byte[] registers = new byte[12_288];
        new Random(1).NextBytes(registers);
        byte[] dense = [.. "HYLL"u8, .. new byte[11], 0x80, .. registers];

        HyperLogLog.Decode(dense)!.Encode().ShouldBe(dense);
    }

    [Fact]
    public void A_dense_sketch_covers_exactly_the_elements_that_would_not_change_it()
    {
        var sketch = new HyperLogLog();
        for (int number = 0; number < 20_000; number++)
            sketch.Add(BitConverter.GetBytes(number));
        byte[] dense = sketch.Encode();

        foreach (byte[] element in Enumerable.Range(19_000, 4000).Select(BitConverter.GetBytes))
            HyperLogLog.Covers(dense, [new byte[4], element]).ShouldBe(!HyperLogLog.Decode(dense)!.Add(element));
        HyperLogLog.Covers(dense.AsSpan(..^1), []).ShouldBeFalse();
    }

    [Fact]
    public void A_score_has_the_bits_of_its_column_and_its_row_in_turn()
    {
        var random = new Random(1);
        for (int round = 0; round < 1000; round++)
        {
            (long column, long row) = (random.NextInt64(1 << GeoPoint.GridBits), random.NextInt64(1 << GeoPoint.GridBits));
            long score = Enumerable.Range(0, GeoPoint.GridBits).Sum(at => ((((column >> at) & 1) << 1) | ((row >> at) & 1)) << (2 * at));

            GeoPoint.Interleave(column, row).ShouldBe(score);
            GeoPoint.Of(score).Score.ShouldBe(score);
        }
    }

    [Fact]
    public void A_circle_has_the_places_at_its_northern_and_southern_edge()
    {
        var middle = new GeoPoint(13, 52);
        foreach (GeoPoint place in (GeoPoint[])[new(13, 52.001), new(13, 85), new(13, -60)])
            new GeoArea(middle, middle.MetersTo(place), middle.MetersTo(place), IsBox: false).MetersTo(place).ShouldBe(middle.MetersTo(place));
    }

    [Fact]
    public void Strings_of_each_length_are_written_and_read_again()
    {
        byte[][] values = [.. Enumerable.Range(0, 1100).Select(length => new byte[length])];
        var output = new RespWriter(capacity: 0);
        output.Bulks(values);

        output.Written.Span.SequenceEqual(Reply.Bulks(values).Bytes.Span).ShouldBeTrue();
        Reply.IsArrayOfBulks(output.Written.Span).ShouldBeTrue();
        Reply.IsArrayOfBulks("*1\r\n$4294967297\r\na\r\n"u8).ShouldBeFalse();
    }
}
