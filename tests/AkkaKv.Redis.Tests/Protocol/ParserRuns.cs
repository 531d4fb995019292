using System.Buffers;
using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Tests.Protocol;

/// <summary>Feeds a parser in pieces.</summary>
internal sealed class ParserRuns(Func<IRequestParser> create, int heldBytesMax)
{
    /// <summary>Joins inputs of the corpus and changes some bytes. The size of the pieces must not matter.</summary>
    public void Fuzz(string[] corpus, ReadOnlySpan<byte> replacements)
    {
        for (int seed = 0; seed < 30_000; seed++)
        {
            var random = new Random(seed);
            byte[] input = Encoding.Latin1.GetBytes(string.Concat(random.GetItems(corpus, random.Next(1, 7))));
            for (int changes = random.Next(3); changes > 0; changes--)
                input[random.Next(input.Length)] = random.GetItems(replacements, 1)[0];
            Parse(input, random.Next(1, 9)).ShouldBe(Parse(input, input.Length), $"seed {seed}");
        }
    }

    public string Parse(byte[] input, int pieceBytes)
    {
        var parser = create();
        var text = new StringBuilder();
        ReadOnlySequence<byte> rest = ReadOnlySequence<byte>.Empty;
        try
        {
            foreach (byte[] piece in input.Chunk(pieceBytes))
            {
                rest = Segment.Join(rest.ToArray(), piece);
                while (parser.Next(ref rest) is { } request)
                    text.AppendJoin('|', request.Parts.Select(Encoding.Latin1.GetString)).Append(';');
                parser.HeldBytes.ShouldBeLessThanOrEqualTo(heldBytesMax);
            }
        }
        catch (RedisException refused)
        {
            text.Append(refused.Message);
        }

        return text.ToString();
    }

    /// <summary>A pipe's buffer may end anywhere in a request.</summary>
    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public static ReadOnlySequence<byte> Join(byte[] first, byte[] second)
        {
            var last = new Segment { Memory = second, RunningIndex = first.Length };
            return first.Length == 0 ? new(second) : new(new Segment { Memory = first, Next = last }, 0, last, second.Length);
        }
    }
}
