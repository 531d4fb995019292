using System.Globalization;
using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Core.Versions;

/// <summary>The JSON scalars in the register of a slot.</summary>
/// <remarks>
/// A whole number beside a counter is the value at which that counter starts. The first increment does not copy it into a total, so it
/// counts once however many owners increment concurrently, and a removal that has seen it removes it.
/// </remarks>
internal static class Scalars
{
    /// <summary>Equal concurrent scalars appear once.</summary>
    public static ReadOnlyMemory<byte>[] Of(DotView slot) => [.. slot[Part.Register].All.Select(static entry => entry.Content.Payload)
        .Where(static scalar => !scalar.IsEmpty).DistinctBy(static scalar => Encoding.Latin1.GetString(scalar.Span))];

    /// <summary>The scalar of a slot that holds nothing else, as most do; empty for other slots.</summary>
    public static ReadOnlyMemory<byte> OnlyOf(DotView slot) =>
        slot.Count == 1 ? OnlyOf(slot.At(0), slot.Path.Length) : default;

    /// <summary>The same for the only entry of a slot.</summary>
    public static ReadOnlyMemory<byte> OnlyOf(VersionedValue only, int slotBytes) =>
        only.Path.Span[slotBytes..] is [1, (byte)Part.Register] ? only.Content.Payload : default;

    /// <summary>The slot's value as a score; null if it has no number. Of concurrent scores the highest counts.</summary>
    public static double? ScoreOf(DotView slot)
    {
        if (OnlyOf(slot) is { IsEmpty: false } only)
            return ScoreOf(only);
        (ReadOnlyMemory<byte>[] scalars, long start) = BesideCounter(slot);
        double? counted = slot[Part.Counter] is { Exists: true } counter ? (double)(start + CounterRuns.ValueOf(counter)) : null;
        return scalars.Select(ScoreOf).Append(counted).Max();
    }

    /// <summary>The scalars that are values of their own, and the start of the slot's counter.</summary>
    public static (ReadOnlyMemory<byte>[] Scalars, long CounterStart) BesideCounter(DotView slot) =>
        Of(slot) is var all && all.Length > 0 && slot[Part.Counter].Exists && StartOf(all) is { } start
            ? (Array.FindAll(all, static scalar => !IsNumber(scalar)), start)
            : (all, 0);

    /// <summary>The value at which a counter beside these scalars starts.</summary>
    /// <returns>Null for several numbers, and for one that is not whole or exceeds 64 bits.</returns>
    public static long? StartOf(ReadOnlyMemory<byte>[] scalars) => Array.FindAll(scalars, IsNumber) switch
    {
        [] => 0,
        [var only] when long.TryParse(only.Span, NumberStyles.Float, CultureInfo.InvariantCulture, out long start) => start,
        _ => null,
    };

    public static bool IsNumber(ReadOnlyMemory<byte> scalar) => scalar.Span is [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..];

    public static bool IsBoolean(VersionedValue entry) => entry.Content.Payload.Span is [(byte)'t' or (byte)'f', ..];

    public static double? ScoreOf(ReadOnlyMemory<byte> scalar)
    {
        if (!scalar.Span.Contains((byte)'\\'))
            return Score.TryParse(scalar.Span.Trim((byte)'"'), out double score) ? score : null;
        try
        {
            return CollectionReader.Parse(scalar, CollectionReader.ScoredItemOf)?.Score;
        }
        catch (RedisException)
        {
            return null; // A faulty peer has sent it. A merge must not fail for that.
        }
    }
}
