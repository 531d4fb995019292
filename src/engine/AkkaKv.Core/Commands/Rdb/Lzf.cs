namespace AkkaKv.Commands.Rdb;

/// <summary>The compression of Redis's strings: runs of literal bytes, and repetitions of earlier output.</summary>
internal static class Lzf
{
    /// <summary>Three bytes repeat at most 264.</summary>
    public const int GrowthMax = 88;

    /// <returns>False unless the input fills the output exactly.</returns>
    public static bool TryExpand(ReadOnlySpan<byte> input, Span<byte> output)
    {
        int written = 0;
        while (!input.IsEmpty)
        {
            (int taken, int count, int distance) = input switch
            {
                [< 0x20 and var code, ..] => (code + 2, code + 1, 0),
                [< 0xE0 and var code, var low, ..] => (2, (code >> 5) + 2, ((code & 0x1F) << 8) + low + 1),
                [var code, var more, var low, ..] => (3, more + 9, ((code & 0x1F) << 8) + low + 1),
                _ => (int.MaxValue, 0, 0),
            };
            if (taken > input.Length || count > output.Length - written || distance > written)
                return false;

            // A repetition may overlap its own output.
            for (int at = 1; at <= count; at++, written++)
                output[written] = distance == 0 ? input[at] : output[written - distance];
            input = input[taken..];
        }

        return written == output.Length;
    }
}
