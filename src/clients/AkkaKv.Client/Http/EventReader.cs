using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Http;

/// <summary>Reads the response of a long poll.</summary>
internal static class EventReader
{
    public static KeyEventPage Page(JsonElement root) => new(
        [.. root.GetProperty("events").EnumerateArray().Select(Event)],
        root.GetProperty("cursor").ToString(),
        [.. root.GetProperty("missingNodes").EnumerateArray().Select(static node => node.ToString())]);

    // The kind of a later release must not be skipped silently, so it counts as a loss.
    private static KeyEvent Event(JsonElement one)
    {
        if (!Enum.TryParse(one.GetProperty("kind").ToString(), ignoreCase: true, out KeyEventKind kind)
            || kind is not (KeyEventKind.Put or KeyEventKind.Update or KeyEventKind.Delete))
            return new KeyEvent(KeyEventKind.Lost);
        string bucket = one.GetProperty("bucket").ToString();
        EntryKey key = Text("key") is { } name
            ? EntryKey.FromText(bucket, name)
            : new(bucket, one.GetProperty("keyBase64").GetBytesFromBase64());
        return new KeyEvent(kind, key, Text("tag"), CausalContext.TryParse(Text("context"), out CausalContext? context) ? context : null)
        {
            IsIndeterminate = one.TryGetProperty("indeterminate", out JsonElement flag) && flag.GetBoolean(),
        };

        string? Text(string member) => one.TryGetProperty(member, out JsonElement text) ? text.GetString() : null;
    }
}
