using System.Globalization;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Turns entries into JSON, in the <see cref="Notation"/>. Equal entries give equal bytes.</summary>
internal static class ValueReader
{
    /// <summary>The value of a slot that exists, without the slot's own expiry.</summary>
    public static ReadOnlyMemory<byte> Read(DotView slot) =>
        Scalars.OnlyOf(slot) is { IsEmpty: false } only ? only : Notation.Write(json => WriteValues(json, slot));

    public static ReadOnlyMemory<byte> ReadWithExpiry(DotView slot) => Notation.Write(json => WriteSlot(json, slot));

    private static void WriteSlot(Utf8JsonWriter json, DotView slot)
    {
        if (Slots.ExpiryOf(slot) is not (not 0 and var expiry))
        {
            WriteValues(json, slot);
            return;
        }

        json.WriteStartObject();
        json.WriteString(Notation.Expires, Notation.TimeOf(expiry));
        json.WritePropertyName(Notation.Value);
        WriteValues(json, slot);
        json.WriteEndObject();
    }

    private static void WriteValues(Utf8JsonWriter json, DotView slot)
    {
        if (Scalars.OnlyOf(slot) is { IsEmpty: false } only)
        {
            json.WriteRawValue(only.Span, skipInputValidation: true);
            return;
        }

        ReadOnlyMemory<byte>[] scalars = Scalars.Of(slot);
        long? counterStart = scalars.Length > 0 && slot[Part.Counter].Exists ? Scalars.StartOf(scalars) : null;
        if (counterStart is not null)
            scalars = Array.FindAll(scalars, static scalar => !Scalars.IsNumber(scalar));
        (Part Part, DotView View)[] containers = [.. slot.Parts()
            .Where(static one => one.Part is Part.Counter or Part.Flag or Part.Set or Part.Map or Part.List && one.View.Exists)];
        bool isConflict = scalars.Length + containers.Length != 1;
        if (isConflict)
        {
            json.WriteStartObject();
            json.WriteStartArray(Notation.Conflict);
        }

        foreach (ReadOnlyMemory<byte> scalar in scalars)
            json.WriteRawValue(scalar.Span, skipInputValidation: true);
        foreach ((Part part, DotView view) in containers)
            WriteContainer(json, part, view, counterStart ?? 0);
        if (isConflict)
        {
            json.WriteEndArray();
            json.WriteEndObject();
        }
    }

    private static void WriteContainer(Utf8JsonWriter json, Part part, DotView view, long counterStart)
    {
        if (part == Part.List)
        {
            json.WriteStartArray();
            foreach (Element element in Lists.ElementsOf(view))
                WriteSlot(json, element.Slot);
            json.WriteEndArray();
            return;
        }

        json.WriteStartObject();
        switch (part)
        {
            case Part.Counter:
                json.WritePropertyName(Notation.Counter);
                json.WriteRawValue((counterStart + Counters.ValueOf(view)).ToString(CultureInfo.InvariantCulture));
                break;
            case Part.Flag:
                json.WriteBoolean(Notation.Flag, view[Part.Enabled].Exists);
                break;
            case Part.Set:
                json.WriteStartArray(Notation.Set);
                foreach ((string member, _) in NamesOf(view))
                    json.WriteStringValue(member);
                json.WriteEndArray();
                break;
            default:
                foreach ((string name, DotView field) in NamesOf(view))
                {
                    json.WritePropertyName(Notation.Escape(name));
                    WriteSlot(json, field);
                }

                break;
        }

        json.WriteEndObject();
    }

    private static IEnumerable<(string Name, DotView View)> NamesOf(DotView view) => view.Children()
        .Where(static child => child.View.Exists)
        .Select(static child => (Name: Encoding.UTF8.GetString(child.Name.Span), child.View))
        .OrderBy(static child => child.Name, StringComparer.Ordinal);
}
