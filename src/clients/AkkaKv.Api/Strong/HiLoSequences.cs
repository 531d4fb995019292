using System.Globalization;
using System.Text;

namespace AkkaKv.Api.Strong;

/// <summary>The keys from which HiLo generators reserve their numbers. Setting one back would repeat ids.</summary>
internal static class HiLoSequences
{
    public const string Bucket = "strong:sequences";

    /// <summary>The numbers that a sequence may have issued since an old copy of it was made.</summary>
    public const long Gap = 10_000_000;

    /// <summary>The last reserved number; null for any other value.</summary>
    public static long? NumberOf(ReadOnlyMemory<byte> value) =>
        long.TryParse(value.Span, CultureInfo.InvariantCulture, out long last) ? last : null;

    /// <summary>The value after a gap; null for one that is no number.</summary>
    public static byte[]? Advanced(ReadOnlyMemory<byte> value, long gap) => NumberOf(value) is { } last
        ? Encoding.UTF8.GetBytes(long.CreateSaturating((Int128)last + gap).ToString(CultureInfo.InvariantCulture))
        : null;
}
