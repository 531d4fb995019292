using System.Globalization;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>One of the concurrent values of a slot.</summary>
/// <param name="View">Empty for a register, which has the scalar.</param>
internal readonly record struct SlotValue(Part Type, DotView View, ReadOnlyMemory<byte> Scalar, long CounterStart)
{
    public bool IsCollection => Type is Part.Set or Part.Map or Part.List;
}

/// <summary>Turns entries into JSON, in the <see cref="Notation"/>. Equal entries give equal bytes.</summary>
internal static class ValueReader
{
    /// <summary>The value of a slot that exists, without the slot's own expiry.</summary>
    public static ReadOnlyMemory<byte> Read(DotView slot) =>
        Scalars.OnlyOf(slot) is { IsEmpty: false } only ? only : Notation.Write(json => WriteValues(json, slot));

    public static ReadOnlyMemory<byte> ReadWithExpiry(DotView slot) => Notation.Write(json => WriteSlot(json, slot));

    public static ReadOnlyMemory<byte> Read(SlotValue value) => Notation.Write(json => WriteValue(json, value));

    /// <summary>In the order in which a conflict shows them.</summary>
    public static SlotValue[] ValuesOf(DotView slot)
    {
        (ReadOnlyMemory<byte>[] scalars, long counterStart) = Scalars.BesideCounter(slot);
        return
        [
            .. scalars.Select(static scalar => new SlotValue(Part.Register, default, scalar, 0)),
            .. slot.Parts().Where(static one => one.Part is Part.Counter or Part.Flag or Part.Set or Part.Map or Part.List)
                .Where(static one => one.View.Exists).Select(one => new SlotValue(one.Part, one.View, default, counterStart)),
        ];
    }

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

        SlotValue[] values = ValuesOf(slot);
        if (values is [var one])
        {
            WriteValue(json, one);
            return;
        }

        json.WriteStartObject();
        json.WriteStartArray(Notation.Conflict);
        foreach (SlotValue value in values)
            WriteValue(json, value);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private static void WriteValue(Utf8JsonWriter json, SlotValue value)
    {
        if (value.Type == Part.Register)
            json.WriteRawValue(value.Scalar.Span, skipInputValidation: true);
        else
            WriteContainer(json, value.Type, value.View, value.CounterStart);
    }

    private static void WriteContainer(Utf8JsonWriter json, Part part, DotView view, long counterStart)
    {
        if (part == Part.List)
        {
            json.WriteStartArray();
            foreach (Element element in new NameOrder(view).From(0))
                WriteSlot(json, element.Slot);
            json.WriteEndArray();
            return;
        }

        json.WriteStartObject();
        switch (part)
        {
            case Part.Counter:
                json.WritePropertyName(Notation.Counter);
                json.WriteRawValue((counterStart + CounterRuns.ValueOf(view)).ToString(CultureInfo.InvariantCulture));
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
