using System.Runtime.InteropServices;
using System.Text.Json;

namespace AkkaKv.Api.TypedJson;

/// <summary>Writes the JSON of a new value together with the parts that the reads of its stored values have not loaded.</summary>
/// <remarks>Those parts keep their paths. They go away only with an object or an element that the program has removed.</remarks>
internal sealed class JsonRewrite(EntryKey key, Utf8JsonWriter json)
{
    /// <param name="value">A part of the new value.</param>
    /// <param name="parts">At most one for each sibling.</param>
    /// <param name="path">For errors.</param>
    public void Write(JsonElement value, Unloaded[] parts, string path)
    {
        if (StoredOf(value, parts, path) is { } stored)
            WriteRaw(stored);
        else if (value.ValueKind == JsonValueKind.Object && parts.OfType<UnloadedMembers>().ToArray() is [_, ..] objects)
            WriteObject(value, objects, path);
        else if (value.ValueKind == JsonValueKind.Array && parts.OfType<UnloadedElements>().ToArray() is [_, ..] arrays)
            WriteArray([.. value.EnumerateArray()], arrays, path);
        else
            WriteRaw(value);
    }

    /// <returns>The stored value if the program has left it unchanged; else null.</returns>
    private JsonElement? StoredOf(JsonElement value, Unloaded[] parts, string path)
    {
        UnloadedValue[] wholes = [.. parts.OfType<UnloadedValue>()];
        UnloadedValue[] unchanged = Array.FindAll(
            wholes, whole => whole.Loaded.ValueKind != JsonValueKind.Undefined && JsonElement.DeepEquals(whole.Loaded, value));

        // A changed number or text replaces the stored one, as the program intends. A changed collection would drop its unread rest.
        if (wholes.Except(unchanged).Any(static one => one.IsData && one.Stored.ValueKind is JsonValueKind.Object or JsonValueKind.Array))
            throw JsonErrors.Erased(key, path);
        if (unchanged.MaxBy(static whole => whole.IsData) is not { } kept)
            return null;
        bool hasOtherData = parts.Any(part => part.IsData
            && (part is not UnloadedValue other || (unchanged.Contains(other) && !JsonElement.DeepEquals(other.Stored, kept.Stored))));
        return !hasOtherData ? kept.Stored : kept.IsData ? throw JsonErrors.Disputed(key, path) : null;
    }

    private void WriteObject(JsonElement value, UnloadedMembers[] parts, string path)
    {
        JsonProperty[] members = [.. value.EnumerateObject()];
        HashSet<string> own = [.. members.Select(static member => member.Name)];
        var kept = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        int first = members is [var one, ..] && one.Name == parts[0].Discriminator ? 1 : 0;
        json.WriteStartObject();
        Array.ForEach(members[..first], WriteKnown);
        Array.ForEach([.. parts.SelectMany(static part => part.Leading)], WriteUnknown);
        Array.ForEach(members[first..], WriteKnown);
        Array.ForEach([.. parts.SelectMany(static part => part.Trailing)], WriteUnknown);
        json.WriteEndObject();

        void WriteKnown(JsonProperty member)
        {
            json.WritePropertyName(member.Name);
            Unloaded[] within = [.. parts.Select(part => part.Known.GetValueOrDefault(member.Name)).OfType<Unloaded>()];
            Write(member.Value, within, $"{path}.{member.Name}");
        }

        void WriteUnknown(JsonProperty member)
        {
            if (own.Contains(member.Name))
                return;
            if (kept.TryAdd(member.Name, member.Value))
            {
                json.WritePropertyName(member.Name);
                WriteRaw(member.Value);
            }
            else if (!JsonElement.DeepEquals(kept[member.Name], member.Value))
            {
                throw JsonErrors.Disputed(key, $"{path}.{member.Name}");
            }
        }
    }

    private void WriteArray(JsonElement[] elements, UnloadedElements[] parts, string path)
    {
        StoredElement?[][] origins =
            Array.ConvertAll(parts, part => new ElementMatch(part, elements).Run() ?? throw JsonErrors.Ambiguous(key, path));
        json.WriteStartArray();
        for (int at = 0; at < elements.Length; at++)
            Write(elements[at], [.. origins.Select(origin => origin[at]?.Unloaded).OfType<Unloaded>()], $"{path}[{at}]");
        json.WriteEndArray();
    }

    private void WriteRaw(JsonElement value) => json.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
}
