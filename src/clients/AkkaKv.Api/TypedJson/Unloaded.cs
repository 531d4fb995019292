using System.Text.Json;

namespace AkkaKv.Api.TypedJson;

/// <summary>The parts of some stored JSON that a read into a type does not load.</summary>
/// <param name="IsData">False if only the spelling, the precision or a computed property differs. A write may then drop them.</param>
internal abstract record Unloaded(bool IsData);

/// <summary>A value that reads as another one. It stays as it is stored while the program leaves it unchanged.</summary>
internal sealed record UnloadedValue(JsonElement Stored, JsonElement Loaded, bool IsData) : Unloaded(IsData);

/// <summary>An object, or a dictionary.</summary>
/// <param name="Leading">The unknown members before all known ones. A discriminator must stay the first.</param>
/// <param name="Trailing">The other unknown members.</param>
/// <param name="Known">By the names that a write gives them.</param>
internal sealed record UnloadedMembers(List<JsonProperty> Leading, List<JsonProperty> Trailing, Dictionary<string, Unloaded> Known)
    : Unloaded(Leading.Count + Trailing.Count > 0 || Known.Values.Any(static member => member.IsData))
{
    /// <summary>The name of the discriminator, if the type has one.</summary>
    public string? Discriminator { get; init; }
}

/// <summary>An array, with all of its elements.</summary>
internal sealed record UnloadedElements(StoredElement[] Elements) : Unloaded(Elements.Any(static one => one.Unloaded is { IsData: true }))
{
    /// <summary>The name of the elements' discriminator, if their type has one.</summary>
    public string? Discriminator { get; init; }
}

/// <param name="Stored">Its JSON.</param>
/// <param name="Loaded">What a write of the unchanged element gives; undefined if that fails.</param>
/// <param name="Unloaded">Null if the read loads all of it.</param>
internal sealed record StoredElement(JsonElement Stored, JsonElement Loaded, Unloaded? Unloaded);
