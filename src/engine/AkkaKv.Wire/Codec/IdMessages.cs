using AkkaKv.Core.Ids;
using AkkaKv.Ids;

namespace AkkaKv.Wire.Codec;

/// <summary>The bounds of the ids that a node issues to another, and its refusals.</summary>
internal static class IdMessages
{
    private const int DetailCharsMax = 1_000;

    [Checks]
    public static void Check(V1.IdsResponse response) =>
        Fields.Require(response.Ranges.Count <= IdOptions.CountMax, "an answer has at most 10000 ranges of ids", response.Ranges.Count);

    [Checks]
    public static void Check(IdsResponse response)
    {
        long total = response.Ranges.Sum(range => (long)range.Count);
        Fields.Require(total <= IdOptions.CountMax, "an answer has at most 10000 ids", total);
    }

    [Checks]
    public static void Check(V1.IdRange range)
    {
        Fields.Require(range.First >= 0, "an id is not negative", range.First);
        Fields.Require(range.Count is >= 1 and <= IdOptions.CountMax, "a range has 1 to 10000 ids", range.Count);
        Fields.Require(range.Step >= 1, "the ids of a range increase", range.Step);
        Fields.Require(range.First + ((Int128)(range.Count - 1) * range.Step) <= long.MaxValue, "an id has 63 bits", range.Step);
    }

    [Checks]
    public static void Check(IdRefusal refusal) => Fields.TextOf(refusal.Detail, DetailCharsMax, "a refusal has at most 1000 characters");

    // A kind of a newer release is still a refusal.
    [Converts]
    public static IdRefusalKind KindOf(uint kind) =>
        kind <= byte.MaxValue && Enum.IsDefined((IdRefusalKind)kind) ? (IdRefusalKind)kind : IdRefusalKind.Silent;
}
