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
    IReadOnlyList<string>? MissingNodes)
{
    public static string NameOf(KeyEventKind kind) => kind.ToString().ToLowerInvariant();

    public static KeyEventBody Of(KeyEvent one)
    {
        string? text = null;
        byte[]? bytes = one.Key is null || StrictText.TryDecode(one.Key.Name.Span, out text) ? null : one.Key.Name.ToArray();
        return new(
            NameOf(one.Kind),
            one.Key?.Bucket,
            text,
            bytes,
            one.Tag,
            one.Context?.ToString(),
            one.IsIndeterminate ? true : null,
            one.Kind == KeyEventKind.Progress ? one.MissingNodes : null);
    }
}
