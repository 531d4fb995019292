using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>Reads the response of a long poll.</summary>
internal static class EventReader
{
    public static KeyEventPage Page(JsonElement root) => new(
        [.. root.GetProperty("events").EnumerateArray().Select(Event)],
        root.GetProperty("cursor").ToString(),
        [.. root.GetProperty("missingNodes").EnumerateArray().Select(static node => node.ToString())])
    {
        IsBehind = IsSet(root, "behind"),
    };

    // The kind of a later release must not be skipped silently, so it counts as a loss.
    private static KeyEvent Event(JsonElement one) =>
        (Enum.TryParse(one.GetProperty("kind").ToString(), ignoreCase: true, out KeyEventKind kind) ? kind : KeyEventKind.Lost) switch
        {
            KeyEventKind.Put or KeyEventKind.Update or KeyEventKind.Delete => Write(kind, one),
            KeyEventKind.Keys => new KeyEvent(kind) { Listing = Listing(one.GetProperty("bucket").ToString(), one.GetProperty("listing")) },
            KeyEventKind.Emptied => new KeyEvent(kind),
            _ => new KeyEvent(KeyEventKind.Lost),
        };

    private static KeyEvent Write(KeyEventKind kind, JsonElement one)
    {
        var key = new EntryKey(one.GetProperty("bucket").ToString(), Bytes(one, "key"));
        CausalContext? context = CausalContext.TryParse(one.Text("context"), out CausalContext? found) ? found : null;
        return new KeyEvent(kind, key, one.Text("tag"), context)
        {
            IsIndeterminate = IsSet(one, "indeterminate"),
            Siblings = one.TryGetProperty("siblings", out JsonElement values) ? [.. values.EnumerateArray().Select(Value)] : null,
        };
    }

    private static Sibling Value(JsonElement one)
    {
        int omitted = one.TryGetProperty("omittedBytes", out JsonElement bytes) ? bytes.GetInt32() : 0;
        return KvReader.SiblingOf(one, omitted > 0 ? [] : Bytes(one, "value")) with { OmittedBytes = omitted };
    }

    private static TagListing Listing(string bucket, JsonElement listing)
    {
        ReadOnlyMemory<byte>[] keys = [.. listing.GetProperty("keys").EnumerateArray().Select(static name => Bytes(name, "key"))];
        return new(bucket, listing.GetProperty("tagHash").ToString(), keys)
        {
            Tag = Name("tag"),
            After = Name("after"),
            Through = Name("through"),
        };

        byte[] Name(string member) => listing.TryGetProperty(member, out JsonElement name) ? Bytes(name, "key") : [];
    }

    private static byte[] Bytes(JsonElement one, string member) =>
        one.Text(member) is { } text ? StrictText.Encode(text) : one.GetProperty($"{member}Base64").GetBytesFromBase64();

    private static bool IsSet(JsonElement one, string member) => one.TryGetProperty(member, out JsonElement flag) && flag.GetBoolean();
}
