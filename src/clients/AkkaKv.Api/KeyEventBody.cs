using AkkaKv.Api.Spelling;

namespace AkkaKv.Api;

/// <summary>An event in JSON. Its key is text if its bytes are UTF-8, and base64 otherwise.</summary>
internal sealed record KeyEventBody(
    string Kind,
    string? Bucket,
    string? Key,
    byte[]? KeyBase64,
    string? Tag,
    string? Context,
    bool? Indeterminate,
    IReadOnlyList<string>? MissingNodes,
    bool? Behind,
    IReadOnlyList<EventValueBody>? Siblings,
    TagListingBody? Listing)
{
    public static string NameOf(KeyEventKind kind) => kind.ToString().ToLowerInvariant();

    public static KeyEventBody Of(KeyEvent one)
    {
        NameBody? key = one.Key is null ? null : NameBody.Of(one.Key.Name);
        return new(
            NameOf(one.Kind), one.Key?.Bucket ?? one.Listing?.Bucket, key?.Key, key?.KeyBase64, one.Tag, one.Context?.ToString(),
            one.IsIndeterminate ? true : null, one.Kind == KeyEventKind.Progress ? one.MissingNodes : null, one.IsBehind ? true : null,
            one.Siblings?.Select(EventValueBody.Of).ToArray(), one.Listing is { } listing ? TagListingBody.Of(listing) : null);
    }
}

/// <summary>A name as text if its bytes are UTF-8, and as base64 otherwise.</summary>
internal sealed record NameBody(string? Key, byte[]? KeyBase64)
{
    public static NameBody Of(ReadOnlyMemory<byte> name) =>
        StrictText.TryDecode(name.Span, out string? text) ? new(text, null) : new(null, name.ToArray());
}

/// <summary>A sibling of an event. A value that is left out has <paramref name="OmittedBytes"/> in its place.</summary>
internal sealed record EventValueBody(
    string Tag,
    string? Value,
    byte[]? ValueBase64,
    int? OmittedBytes,
    string? ContentType,
    DateTimeOffset? WrittenAt,
    DateTimeOffset? ExpiresAt)
{
    public static EventValueBody Of(Sibling one)
    {
        (string? text, byte[]? bytes) = one.OmittedBytes > 0 ? default : JsonBytes.Write(one.Value.Span);
        return new(one.Tag, text, bytes, one.OmittedBytes > 0 ? one.OmittedBytes : null, one.ContentType, one.WrittenAt, one.ExpiresAt);
    }
}

/// <summary>A <see cref="TagListing"/> in JSON.</summary>
internal sealed record TagListingBody(NameBody? Tag, string TagHash, IReadOnlyList<NameBody> Keys, NameBody? After, NameBody? Through)
{
    public static TagListingBody Of(TagListing one) =>
        new(OrNull(one.Tag), one.TagHash, [.. one.Keys.Select(NameBody.Of)], OrNull(one.After), OrNull(one.Through));

    private static NameBody? OrNull(ReadOnlyMemory<byte> name) => name.IsEmpty ? null : NameBody.Of(name);
}
