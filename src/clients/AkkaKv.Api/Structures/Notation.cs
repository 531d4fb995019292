using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace AkkaKv.Api.Structures;

/// <summary>
/// The JSON of structured values. Objects are maps, arrays are lists, and scalars are registers. The other types are objects with a
/// reserved name, as in MongoDB's Extended JSON. So an ordinary document reads as itself, and a value can be written back with its types.
/// </summary>
internal static class Notation
{
    public const string Counter = "$counter";
    public const string Set = "$set";
    public const string Flag = "$flag";
    public const string Conflict = "$conflict";
    public const string Expires = "$expires";
    public const string Value = "$value";

    /// <summary>A sorted set is a map with only this field, which maps the members to their scores. The name is not reserved.</summary>
    public const string Sorted = "$sorted";

    /// <summary>The maps and lists around a value.</summary>
    public const int DepthMax = 32;

    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.FFFK";

    // An expiry and a conflict add three levels of JSON to each level of the value.
    private static readonly JsonDocumentOptions Reading = new() { MaxDepth = (4 * DepthMax) + 16, AllowDuplicateProperties = false };

    // A faulty peer may send paths of any depth that their length allows.
    private static readonly JsonWriterOptions Writing =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = int.MaxValue };

    public static bool IsReserved(ReadOnlySpan<char> name) => name is Counter or Set or Flag or Conflict or Expires or Value;

    /// <summary>The name of a field in JSON. A reserved name gets another dollar sign, and so does one that looks escaped.</summary>
    public static string Escape(string name) => HasReservedEnd(name) ? "$" + name : name;

    public static string Unescape(string name) => HasReservedEnd(name) ? name[1..] : name;

    public static string TimeOf(long millis) =>
        DateTimeOffset.FromUnixTimeMilliseconds(millis).UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>Reads ISO 8601 with an offset, after 1970.</summary>
    public static bool TryParseTime(string text, out long millis)
    {
        bool hasOffset = text is [.., 'Z'] or [.., '+' or '-', _, _, ':', _, _];
        bool isTime = DateTimeOffset.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, default, out DateTimeOffset time);
        millis = time.ToUnixTimeMilliseconds();
        return hasOffset && isTime && millis > 0;
    }

    /// <exception cref="JsonException">The bytes are not JSON, or repeat a name.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> json) => JsonDocument.Parse(json, Reading);

    /// <exception cref="JsonException">One of the first tokens is malformed.</exception>
    public static bool HasMoreTokens(ReadOnlySpan<byte> json, int tokens)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = Reading.MaxDepth });
        while (tokens >= 0 && reader.Read())
            tokens--;
        return tokens < 0;
    }

    public static Utf8JsonWriter WriterOf(IBufferWriter<byte> bytes) => new(bytes, Writing);

    public static ReadOnlyMemory<byte> Write(Action<Utf8JsonWriter> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(bytes, Writing))
            write(json);
        return bytes.WrittenMemory;
    }

    private static bool HasReservedEnd(string name) =>
        name.AsSpan().IndexOfAnyExcept('$') is > 0 and var at && IsReserved(name.AsSpan(at - 1));
}
