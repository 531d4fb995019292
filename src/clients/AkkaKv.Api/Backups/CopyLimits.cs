namespace AkkaKv.Api.Backups;

/// <summary>The limits of a cluster for restores and imports, which must take whatever the cluster could have stored.</summary>
internal sealed record CopyLimits(int KeyBytesMax, int ValueBytesMax, int SiblingsMax)
{
    /// <summary>A restored key may have the siblings that so many owners accept while they do not reach each other.</summary>
    public const int Owners = 5;

    public static CopyLimits Of(KvLimits limits) => new(limits.KeyBytesMax, limits.ValueBytesMax, limits.SiblingsMax);

    /// <summary>The JSON of a field with binary data is larger than the data, and a piece has a page of other items beside it.</summary>
    public static int PieceBytesOf(int valueBytesMax) => (3 * Math.Max(valueBytesMax, 1 << 20)) + (512 << 10);

    /// <summary>The limit of a write. A copy names the time of its first write.</summary>
    public static int BytesMaxOf(KvLimits limits, string? contentType, DateTimeOffset? writtenAt) =>
        writtenAt is null || limits.ValueBytesMax >= int.MaxValue / 4 ? limits.ValueBytesMax
        : ContentTypes.IsStructured(contentType) ? PieceBytesOf(limits.ValueBytesMax)
        : KvLimits.StringBytesMaxOf(limits.ValueBytesMax);
}
