using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Turns JSON into entries. It only adds: the caller clears the slot. <see cref="ValueReader"/> is its inverse.</summary>
internal static class ValueWriter
{
    /// <param name="depth">The number of maps and lists around the slot.</param>
    public static void Write(Draft draft, DotView slot, JsonElement value, int depth)
    {
        if (depth > Notation.DepthMax)
            throw new RefusedException(UpdateErrors.TooDeep());
        if (value.ValueKind == JsonValueKind.Array)
        {
            draft.Add(slot[Part.List]);
            Lists.Insert(draft, slot[Part.List], elements: null, 0, value.EnumerateArray(), depth);
        }
        else if (IsMap(value))
        {
            DotView map = slot[Part.Map];
            draft.Add(map);
            foreach (JsonProperty field in value.EnumerateObject())
                Write(draft, map[Encoding.UTF8.GetBytes(Notation.Unescape(field.Name))], field.Value, depth + 1);
        }
        else if (value.ValueKind == JsonValueKind.Object)
        {
            WriteTyped(draft, slot, value, depth);
        }
        else
        {
            draft.Add(slot[Part.Register], ScalarOf(value));
        }
    }

    public static bool IsMap(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object && !value.EnumerateObject().Any(static field => Notation.IsReserved(field.Name));

    /// <returns>Null when the value is no array of strings.</returns>
    public static string[]? MembersOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array && value.EnumerateArray().All(static member => member.ValueKind == JsonValueKind.String)
            ? [.. value.EnumerateArray().Select(static member => member.GetString()!).Distinct(StringComparer.Ordinal)]
            : null;

    private static void WriteTyped(Draft draft, DotView slot, JsonElement value, int depth)
    {
        if (value.GetPropertyCount() == 2 && value.TryGetProperty(Notation.Value, out JsonElement inner)
            && value.TryGetProperty(Notation.Expires, out JsonElement time) && time.ValueKind == JsonValueKind.String
            && Notation.TryParseTime(time.GetString()!, out long millis) && !IsTyped(inner, Notation.Expires))
        {
            // An expiry removes only earlier entries.
            if (millis <= draft.TrustedNowMillis)
                return;
            Write(draft, slot, inner, depth);
            draft.AddBookkeeping(slot[Part.Expiry], default, millis);
            return;
        }

        JsonProperty typed = value.EnumerateObject().First(static field => Notation.IsReserved(field.Name));
        if (value.GetPropertyCount() != 1 || !TryWrite(draft, slot, typed.Name, typed.Value, depth))
            throw new RefusedException(UpdateErrors.Notation(typed.Name));
    }

    private static bool TryWrite(Draft draft, DotView slot, string type, JsonElement content, int depth)
    {
        switch (type, content.ValueKind)
        {
            case (Notation.Counter, JsonValueKind.Number) when content.TryGetInt64(out long amount):
                draft.Add(slot[Part.Counter]);
                Counters.Begin(draft, slot[Part.Counter], amount);
                return true;
            case (Notation.Flag, JsonValueKind.True or JsonValueKind.False):
                draft.Add(slot[Part.Flag]);
                if (content.GetBoolean())
                    draft.Add(slot[Part.Flag][Part.Enabled]);
                return true;
            case (Notation.Set, _) when MembersOf(content) is { } members:
                DotView set = slot[Part.Set];
                draft.Add(set);
                foreach (string member in members)
                    draft.Add(set[Encoding.UTF8.GetBytes(member)]);
                return true;
            case (Notation.Conflict, JsonValueKind.Array):
                return TryWriteConflict(draft, slot, [.. content.EnumerateArray()], depth);
            default:
                return false;
        }
    }

    // Two containers of one type would be merged, so a read never shows them.
    private static bool TryWriteConflict(Draft draft, DotView slot, JsonElement[] values, int depth)
    {
        var types = new HashSet<string>(StringComparer.Ordinal) { Notation.Conflict, Notation.Expires, Notation.Value };
        foreach ((int index, JsonElement value) in values.Index())
        {
            if (value.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
                draft.Add(slot[Part.Register][BitConverter.GetBytes(index)], ScalarOf(value));
            else if (types.Add(value.ValueKind == JsonValueKind.Array ? "[" : IsMap(value) ? "{" : value.EnumerateObject().First().Name))
                Write(draft, slot, value, depth);
            else
                return false;
        }

        return values.Length > 1;
    }

    private static bool IsTyped(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out _);

    // Reading a string throws for an escaped half of a surrogate pair, which the client's reader would not accept either.
    private static byte[] ScalarOf(JsonElement value)
    {
        _ = value.ValueKind == JsonValueKind.String ? value.GetString() : null;
        return JsonMarshal.GetRawUtf8Value(value).ToArray();
    }
}
