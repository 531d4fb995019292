using System.Text.Json;
using AkkaKv.Api.Structures;

namespace AkkaKv.Commands.Collections;

/// <summary>Writes changes as a client's update, for commands that have not run at the data.</summary>
internal static class UpdateWriter
{
    public static ReadOnlyMemory<byte> JsonOf(IReadOnlyList<Change> changes) => Notation.Write(json =>
    {
        json.WriteStartArray();
        foreach (Change change in changes)
        {
            json.WriteStartObject();
            Write(json, change);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    });

    /// <summary>A merge would drop the nulls of a copied document, and keep the old fields of its maps.</summary>
    public static bool CanWrite(Change change) =>
        change is not Change.Trim
        && (change is not Change.Fields fields || !fields.Items.Exists(static one => one.Item?.Json is [(byte)'n' or (byte)'{', ..]));

    public static string PathOf(byte[]? field) => field is null ? "" : "/" + BinaryText.Encode(field).Replace("~", "~0").Replace("/", "~1");

    private static void Write(Utf8JsonWriter json, Change change)
    {
        switch (change)
        {
            case Change.Expiry(var field, var at):
                Begin(json, "expire", field);
                json.WriteString(at is null ? "ttl" : "at", at is { } end ? Notation.TimeOf(end) : null);
                break;
            case Change.Increment(var field, var by):
                Begin(json, "increment", field);
                json.WriteNumber("by", by);
                break;
            case Change.Members(var adds, var names):
                Begin(json, adds ? "include" : "exclude");
                json.WritePropertyName("values");
                CollectionWriter.WriteNames(json, names);
                break;
            case Change.Fields(var type, var items):
                Begin(json, "merge");
                json.WritePropertyName("value");
                CollectionWriter.WriteMap(json, type, items);
                break;
            case Change.Push(var isAtFront, var added):
                Begin(json, "push");
                json.WritePropertyName("values");
                CollectionWriter.WriteElements(json, added);
                json.WriteBoolean("front", isAtFront);
                break;
            case Change.Splice splice: WriteSplice(json, splice); break;
            default: Begin(json, "unset"); break;
        }
    }

    private static void WriteSplice(Utf8JsonWriter json, Change.Splice splice)
    {
        Begin(json, "splice");
        json.WriteNumber("length", splice.Length);
        json.WriteStartArray("ranges");
        foreach ((int at, int removed, List<Item> added) in splice.Ranges)
        {
            json.WriteStartArray();
            json.WriteNumberValue(at);
            json.WriteNumberValue(removed);
            added.ForEach(element => CollectionWriter.WriteItem(json, element));
            json.WriteEndArray();
        }

        json.WriteEndArray();
    }

    private static void Begin(Utf8JsonWriter json, string operation, byte[]? field = null)
    {
        json.WriteString("op", operation);
        json.WriteString("path", PathOf(field));
    }
}
