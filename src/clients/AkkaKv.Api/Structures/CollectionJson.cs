using System.Text.Json;

namespace AkkaKv.Api.Structures;

/// <summary>Writes the items of pages in the <see cref="Notation"/> of their collection.</summary>
internal static class CollectionJson
{
    /// <summary>A collection of only these items, of which none is omitted.</summary>
    public static void Write(Utf8JsonWriter json, PartKind kind, IEnumerable<PartItem> items)
    {
        Begin(json, kind);
        foreach (PartItem item in items)
        {
            BeginItem(json, kind, item);
            EndItem(json, item);
        }

        End(json, kind);
    }

    /// <summary>Writes nothing for a kind that is no collection.</summary>
    public static void Begin(Utf8JsonWriter json, PartKind kind)
    {
        if (WrapperOf(kind) is { } name)
        {
            json.WriteStartObject();
            json.WritePropertyName(name);
        }

        if (HasFields(kind))
            json.WriteStartObject();
        else if (HasElements(kind))
            json.WriteStartArray();
    }

    public static void End(Utf8JsonWriter json, PartKind kind)
    {
        if (HasFields(kind))
            json.WriteEndObject();
        else if (HasElements(kind))
            json.WriteEndArray();
        if (WrapperOf(kind) is not null)
            json.WriteEndObject();
    }

    /// <summary>The caller writes the value of an omitted item before <see cref="EndItem"/>.</summary>
    public static void BeginItem(Utf8JsonWriter json, PartKind kind, PartItem item)
    {
        if (HasFields(kind))
            json.WritePropertyName(Notation.Escape(item.Name!));
        if (item.ExpiresAt is { } expiry)
        {
            json.WriteStartObject();
            json.WriteString(Notation.Expires, Notation.TimeOf(expiry.ToUnixTimeMilliseconds()));
            json.WritePropertyName(Notation.Value);
        }

        if (!item.Value.IsEmpty)
            json.WriteRawValue(item.Value.Span, skipInputValidation: true);
        else if (!item.IsOmitted)
            json.WriteStringValue(item.Name);
    }

    public static void EndItem(Utf8JsonWriter json, PartItem item)
    {
        if (item.ExpiresAt is not null)
            json.WriteEndObject();
    }

    private static bool HasFields(PartKind kind) => kind is PartKind.Map or PartKind.SortedSet;

    private static bool HasElements(PartKind kind) => kind is PartKind.List or PartKind.Set or PartKind.Conflict;

    private static string? WrapperOf(PartKind kind) => kind switch
    {
        PartKind.Set => Notation.Set,
        PartKind.SortedSet => Notation.Sorted,
        PartKind.Conflict => Notation.Conflict,
        _ => null,
    };
}
