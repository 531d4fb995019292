using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>The inverse of <see cref="CollectionReader"/>.</summary>
internal static class CollectionWriter
{
    public static void Write(Utf8JsonWriter json, Collection collection) => Write(json, collection.Type, collection.All);

    public static void Write(Utf8JsonWriter json, CollectionType type, IEnumerable<Member> members)
    {
        switch (type)
        {
            case CollectionType.List:
                WriteElements(json, members.Select(static element => element.Item));
                break;
            case CollectionType.Set:
                json.WriteStartObject();
                json.WritePropertyName(Notation.Set);
                WriteNames(json, members.Select(static member => member.Name));
                json.WriteEndObject();
                break;
            default:
                WriteMap(json, type, members.Select(static member => (member.Name, (Item?)member.Item)));
                break;
        }
    }

    /// <summary>A hash, a stream or a sorted set. With nulls for removed members, it is a merge patch.</summary>
    public static void WriteMap(Utf8JsonWriter json, CollectionType type, IEnumerable<(byte[] Name, Item? Item)> members)
    {
        json.WriteStartObject();
        if (type != CollectionType.Hash)
            json.WriteStartObject(type == CollectionType.Stream ? CollectionReader.StreamField : CollectionReader.SortedField);
        foreach ((byte[] name, Item? item) in members)
        {
            json.WritePropertyName(Notation.Escape(BinaryText.Encode(name)));
            if (item is null)
                json.WriteNullValue();
            else if (type != CollectionType.SortedSet)
                WriteItem(json, item);
            else
                WriteScore(json, item.Score);
        }

        if (type != CollectionType.Hash)
            json.WriteEndObject();
        json.WriteEndObject();
    }

    public static void WriteScore(Utf8JsonWriter json, double score)
    {
        if (double.IsFinite(score))
            json.WriteNumberValue(score);
        else
            json.WriteStringValue(Score.Format(score));
    }

    public static void WriteNames(Utf8JsonWriter json, IEnumerable<byte[]> names)
    {
        json.WriteStartArray();
        foreach (byte[] name in names)
            json.WriteStringValue(BinaryText.Encode(name));
        json.WriteEndArray();
    }

    public static void WriteElements(Utf8JsonWriter json, IEnumerable<Item> elements)
    {
        json.WriteStartArray();
        foreach (Item element in elements)
            WriteItem(json, element);
        json.WriteEndArray();
    }

    public static void WriteItem(Utf8JsonWriter json, Item item)
    {
        if (item.ExpiresAt is { } end)
        {
            json.WriteStartObject();
            json.WriteString(Notation.Expires, Notation.TimeOf(end));
            json.WritePropertyName(Notation.Value);
            WriteItem(json, item with { ExpiresAt = null });
            json.WriteEndObject();
        }
        else if (item.IsCounter)
        {
            json.WriteStartObject();
            json.WritePropertyName(Notation.Counter);
            json.WriteRawValue(item.Value);
            json.WriteEndObject();
        }
        else if (item.Json is { } stored)
        {
            json.WriteRawValue(stored, skipInputValidation: true);
        }
        else
        {
            json.WriteStringValue(BinaryText.Encode(item.Value));
        }
    }
}
