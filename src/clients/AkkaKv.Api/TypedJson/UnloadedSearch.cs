using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api.TypedJson;

/// <summary>Compares stored JSON with what a write of its unchanged value gives.</summary>
/// <param name="entersConverters">A member that a program's converter does not write counts as one that it does not read.</param>
internal sealed class UnloadedSearch(bool entersConverters)
{
    /// <param name="shape">Null where a converter decides about the JSON.</param>
    /// <param name="stored">The JSON that was read.</param>
    /// <param name="loaded">Undefined if a write leaves it out, or fails.</param>
    /// <returns>Null if the read loads everything.</returns>
    public Unloaded? Find(JsonShape? shape, JsonElement stored, JsonElement loaded)
    {
        bool isKnown = loaded.ValueKind != JsonValueKind.Undefined;
        if (isKnown && HaveSameText(stored, loaded))
            return null;
        while (shape is { Info.Kind: JsonTypeInfoKind.Union })
            shape = CaseOf(shape, stored);
        shape = shape is { Info.Kind: not JsonTypeInfoKind.None } ? shape : null;
        if (shape is null && (!isKnown || JsonElement.DeepEquals(stored, loaded)))
            return null;
        if (isKnown && stored.ValueKind != loaded.ValueKind)
            return new UnloadedValue(stored, loaded, IsData: shape is not null && stored.ValueKind != JsonValueKind.Null);
        return (stored.ValueKind, shape?.Info.Kind) switch
        {
            (_, null) when !entersConverters => new UnloadedValue(stored, loaded, IsData: false),
            (JsonValueKind.Object, JsonTypeInfoKind.Dictionary) => FindEntries(shape!, stored, loaded),
            (JsonValueKind.Object, var kind) => FindMembers(kind == JsonTypeInfoKind.Object ? shape : null, stored, loaded),
            (JsonValueKind.Array, _) => FindElements(shape, stored, loaded),
            _ => isKnown ? new UnloadedValue(stored, loaded, IsData: false) : null,
        };
    }

    /// <summary>Reads and writes JSON; undefined if either fails, as when a getter needs a member that the JSON lacks.</summary>
    public static JsonElement Reload(JsonTypeInfo type, JsonElement stored)
    {
        try
        {
            return JsonSerializer.SerializeToElement(stored.Deserialize(type), type);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return default;
        }
    }

    private static bool HaveSameText(JsonElement one, JsonElement other) =>
        JsonMarshal.GetRawUtf8Value(one).SequenceEqual(JsonMarshal.GetRawUtf8Value(other));

    private static Dictionary<string, JsonElement> MembersOf(JsonElement value)
    {
        var members = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        foreach (JsonProperty member in value.ValueKind == JsonValueKind.Object ? value.EnumerateObject().ToArray() : [])
            members[member.Name] = member.Value;
        return members;
    }

    // The JSON of a union is that of its case. Null if the union has none, or cannot be read by itself.
    private static JsonShape? CaseOf(JsonShape union, JsonElement stored)
    {
        try
        {
            return stored.Deserialize(union.Info) is { } value && union.Info.UnionDeconstructor?.Invoke(value) is ({ } type, _)
                ? union.Of(type)
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static JsonShape? DerivedOf(JsonShape? shape, JsonElement stored) =>
        shape?.Info.PolymorphismOptions is { } options && stored.TryGetProperty(options.TypeDiscriminatorPropertyName, out JsonElement name)
            ? options.DerivedTypes.Where(one => FormattableString.Invariant($"{one.TypeDiscriminator}") == name.ToString())
                .Select(one => shape.Of(one.DerivedType)).FirstOrDefault()
            : null;

    private UnloadedMembers? FindMembers(JsonShape? declared, JsonElement stored, JsonElement loaded)
    {
        (JsonShape? derived, Dictionary<string, JsonElement> written) = (DerivedOf(declared, stored), MembersOf(loaded));
        JsonShape? shape = derived ?? declared;
        string? discriminator = declared?.Info.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        bool loadsAll = shape?.Info.Properties.Any(member => member.IsExtensionData && shape.Loads(member)) is true;
        (List<JsonProperty> leading, List<JsonProperty> trailing, bool hasKnown) = ([], [], false);
        var known = new Dictionary<string, Unloaded>(StringComparer.Ordinal);
        foreach (JsonProperty one in stored.EnumerateObject().Where(one => derived is null || one.Name != discriminator))
        {
            JsonPropertyInfo? member = shape?.Members.GetValueOrDefault(one.Name);
            (string name, bool isSet) = (member?.Name ?? one.Name, member is null ? loadsAll : shape!.Loads(member));
            if (!written.TryGetValue(name, out JsonElement value) && !isSet)
                (hasKnown ? trailing : leading).Add(one);
            else
                hasKnown = true;
            Unloaded? part = member is null || isSet ? Find(member is null ? null : shape!.Of(member), one.Value, value)
                : member.Get is null || (value.ValueKind != JsonValueKind.Undefined && JsonElement.DeepEquals(one.Value, value)) ? null
                : new UnloadedValue(one.Value, value, IsData: !shape!.IsPlain);
            if (part is not null)
                known[name] = part;
        }

        return leading.Count + trailing.Count + known.Count == 0 ? null : new(leading, trailing, known) { Discriminator = discriminator };
    }

    private Unloaded? FindEntries(JsonShape shape, JsonElement stored, JsonElement loaded)
    {
        (Dictionary<string, JsonElement> entries, Dictionary<string, JsonElement> written) = (MembersOf(stored), MembersOf(loaded));
        (JsonShape? values, bool isKnown) = (shape.Elements, loaded.ValueKind != JsonValueKind.Undefined);
        var known = new Dictionary<string, Unloaded>(StringComparer.Ordinal);
        foreach ((string key, JsonElement value) in entries)
        {
            if (Find(values, value, written.GetValueOrDefault(key)) is { } part)
                known[key] = part;
        }

        // A write spells such a key differently, so its entry cannot be found again.
        bool isLost = written.Count < entries.Count || known.Any(one => one.Value.IsData && !written.ContainsKey(one.Key));
        return isKnown && isLost ? new UnloadedValue(stored, loaded, IsData: true)
            : known.Count == 0 ? null : new UnloadedMembers([], [], known);
    }

    private Unloaded? FindElements(JsonShape? shape, JsonElement stored, JsonElement loaded)
    {
        JsonElement[] all = [.. stored.EnumerateArray()];
        JsonElement[]? written = loaded.ValueKind == JsonValueKind.Array ? [.. loaded.EnumerateArray()] : null;
        if (shape is null ? written?.Length != all.Length : written?.Length < all.Length && !TypeFacts.Of(shape.Type).IsUnordered)
            return new UnloadedValue(stored, loaded, IsData: shape is not null);

        // A set or a setter may have changed the order, so each element is loaded by itself.
        JsonShape? each = shape?.Elements;
        StoredElement[] elements = [.. all.Select((element, at) =>
        {
            JsonElement own = written is not null && at < written.Length && (shape is null || HaveSameText(element, written[at]))
                ? written[at]
                : each is null ? default : Reload(each.Info, element);
            return new StoredElement(element, own, Find(each, element, own));
        })];
        return Array.TrueForAll(elements, static element => element.Unloaded is null)
            ? null
            : new UnloadedElements(elements) { Discriminator = each?.Info.PolymorphismOptions?.TypeDiscriminatorPropertyName };
    }
}
