using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Structures;

namespace AkkaKv.Core.Registers;

/// <summary>The values that a decrement works on: a whole number as text, which is also its JSON, or a structured counter.</summary>
internal static class WholeNumbers
{
    // A counter has an entry for its type and one for its sum, and may have an expiry. A value with many entries is not rendered.
    private const int EntriesMax = 16;

    private static ReadOnlySpan<byte> CounterStart => "{\"$counter\":"u8;

    /// <returns>0 for an absent key; null for another value.</returns>
    public static long? Of(KeyEntry? key)
    {
        if (key is null)
            return 0;
        if (key.Structure is { Summary.Live: > EntriesMax })
            return null;
        ReadOnlySpan<byte> text = (key.Structure is { } root ? ValueReader.Read(root) : key.Value.Payload).Span;
        if (key.Value.ContentType == ContentTypes.Structured && text.StartsWith(CounterStart))
            text = text[CounterStart.Length..^1];
        return long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out long number) ? number : null;
    }

    public static byte[] TextOf(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>The update that adds to a counter.</summary>
    public static ReadOnlyMemory<byte> IncrementBy(long amount) => new Update().Increment("", amount).ToPut().Value;
}
