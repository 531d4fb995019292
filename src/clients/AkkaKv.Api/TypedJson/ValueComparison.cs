using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClrMember = System.Reflection.MemberInfo;

namespace AkkaKv.Api.TypedJson;

/// <summary>A part of a value that does not read back.</summary>
/// <param name="Path">From the outermost object, as in C#.</param>
/// <param name="Cure">The cause, and what to do.</param>
internal sealed record Difference(string Path, string Cure)
{
    public Difference Within(string step) => this with { Path = step + Path };
}

/// <summary>Compares a value with the one that its JSON reads back as: all public members, and sequences in their order.</summary>
/// <remarks>Comparers, shared references, ignored members and a program's converters are exempt. -0 equals 0.</remarks>
/// <param name="root">Null for a serializer other than System.Text.Json. All private state counts then too.</param>
internal sealed class ValueComparison(JsonShape? root)
{
    // Above the serializer's usual limit. Only members that it does not write can be so deep.
    private const int DepthMax = 200;

    private readonly HashSet<object> _open = new(ReferenceEqualityComparer.Instance);

    // Within a member that a read does not set, no converter has run, so none is exempt.
    private bool _isLoaded = true;

    /// <summary>The types that another serializer converts by itself, and the members that it leaves out on purpose.</summary>
    public Predicate<ClrMember> IsExempt { get; init; } = static _ => false;

    public Difference? Compare(object? put, object? read, Type declared)
    {
        if (ReferenceEquals(put, read) || (put is not null && TypeFacts.IsScalar(put.GetType()) && put.Equals(read)))
            return null;
        if (_isLoaded && root?.Of(declared) is { HasUsersConverter: true })
            return null;
        if (put is null || read is null)
            return JsonErrors.Changed(put, declared);
        if (IsExempt(put.GetType()))
            return null;
        if (put.GetType() != read.GetType() && !(put is IEnumerable and not string && read is IEnumerable) && put is not JsonNode)
            return JsonErrors.OtherType(put.GetType(), read.GetType(), declared);
        if (AreEqualLeaves(put, read) is { } areEqual)
            return areEqual ? null : JsonErrors.Changed(put, declared);
        if (_open.Count == DepthMax || !_open.Add(put))
            return null;
        Difference? found = ElementsOf(put) is { } elements
            ? CompareElements(elements, read, declared) ?? (put is IEnumerable ? CompareMembers(put, read) : null)
            : CompareMembers(put, read) ?? CompareState(put, read);
        _open.Remove(put);
        return found;
    }

    private static bool? AreEqualLeaves(object put, object read) => (put, read) switch
    {
        (DateTime one, DateTime other) => one == other && one.Kind == other.Kind,
        (DateTimeOffset one, DateTimeOffset other) => one.EqualsExact(other),
        (Uri one, Uri other) => one.IsAbsoluteUri == other.IsAbsoluteUri && one.OriginalString == other.OriginalString,
        (byte[] one, byte[] other) => one.AsSpan().SequenceEqual(other),
        (JsonElement one, JsonElement other) =>
            one.ValueKind == other.ValueKind && (one.ValueKind == JsonValueKind.Undefined || JsonElement.DeepEquals(one, other)),
        (JsonDocument one, JsonDocument other) => JsonElement.DeepEquals(one.RootElement, other.RootElement),
        (JsonNode one, _) => JsonNode.DeepEquals(one, read as JsonNode),
        _ => TypeFacts.IsScalar(put.GetType()) || put is Delegate or ClrMember or Pointer ? put.Equals(read) : null,
    };

    private static List<object?>? ElementsOf(object value)
    {
        Type? kind = value.GetType().IsGenericType ? value.GetType().GetGenericTypeDefinition() : null;
        if (kind == typeof(Memory<>) || kind == typeof(ReadOnlyMemory<>))
            value = value.GetType().GetMethod(nameof(Memory<>.ToArray))!.Invoke(value, null)!;
        return value is IEnumerable elements ? [.. elements.Cast<object?>()] : null;
    }

    private static bool IsPair(object value) => value is DictionaryEntry
        || (value.GetType().IsGenericType && value.GetType().GetGenericTypeDefinition() == typeof(KeyValuePair<,>));

    // Equal elements have the same one.
    private static int HashOf(object? element) => element is null ? 0
        : IsPair(element) ? HashOf(element.GetType().GetProperty(nameof(DictionaryEntry.Key))!.GetValue(element))
        : TypeFacts.IsScalar(element.GetType()) ? element.GetHashCode() : 0;

    private Difference? CompareElements(List<object?> put, object collection, Type declared)
    {
        List<object?> read = ElementsOf(collection)!;
        if (put.Count != read.Count)
            return JsonErrors.OtherElements(declared);
        Type? type = root?.Of(declared)?.Info is { Kind: JsonTypeInfoKind.Enumerable } info ? info.ElementType : null;
        Difference? first = Enumerable.Range(0, put.Count)
            .Select(at => CompareElement(put[at], read[at])?.Within($"[{at}]")).FirstOrDefault(static found => found is not null);
        if (first is null)
            return null;
        if (!TypeFacts.Of(collection.GetType()).IsUnordered)
            return put.Zip(Enumerable.Reverse(read), CompareElement).Any(static found => found is not null) ? first : JsonErrors.Reversed;
        Dictionary<int, List<object?>> unmatched = read.GroupBy(HashOf).ToDictionary(static same => same.Key, Enumerable.ToList);
        foreach (object? element in put)
        {
            List<object?> candidates = unmatched.GetValueOrDefault(HashOf(element)) ?? [];
            if (candidates.FindIndex(other => CompareElement(element, other) is null) is not (>= 0 and var at))
                return first;
            candidates.RemoveAt(at);
        }

        return null;

        Difference? CompareElement(object? one, object? other) => Compare(one, other, type ?? one?.GetType() ?? typeof(object));
    }

    private Difference? CompareMembers(object put, object read)
    {
        TypeFacts facts = TypeFacts.Of(put.GetType());
        JsonShape? shape = facts.Public is [] || IsPair(put) ? null : root?.Of(put.GetType());
        bool hasIgnored = root is null
            ? facts.HasIgnoredMembers || Array.Exists(facts.State, IsExempt)
            : facts.HasIgnoredMembers && shape?.IsPlain is true;
        foreach (ClrMember member in facts.Public)
        {
            JsonPropertyInfo? json = shape?.Info.Properties.FirstOrDefault(one => NameOf(one) == member.Name);
            bool isLoaded = IsPair(put) || (root is null ? facts.State.Contains(member) : json is not null && shape!.Loads(json));

            // A computed property may depend on an ignored member.
            if (isLoaded ? json?.CustomConverter is not null : hasIgnored)
                continue;
            if (CompareMember(member, put, read, isLoaded) is { } found)
                return (isLoaded ? found : JsonErrors.NotLoaded(member, put)).Within($".{member.Name}");
        }

        return null;

        static string NameOf(JsonPropertyInfo member) => (member.AttributeProvider as ClrMember)?.Name ?? member.Name;
    }

    // The public members of a BigInteger, of a StringBuilder or of a wrapped id do not show its value.
    private Difference? CompareState(object put, object read)
    {
        Type type = put.GetType();
        TypeFacts facts = TypeFacts.Of(type);
        bool hidesValue = root is null || type.IsValueType || facts.Public is [] || TypeFacts.IsOfLibrary(type);
        IEnumerable<ClrMember> hidden = hidesValue && put is not ITuple && !IsPair(put) ? facts.State.Except(facts.Public) : [];
        return hidden.FirstOrDefault(member => CompareMember(member, put, read, isLoaded: true) is not null) is { } lost
            ? JsonErrors.Hidden(type).Within(root is null ? $".{lost.Name}" : "")
            : null;
    }

    private Difference? CompareMember(ClrMember member, object put, object read, bool isLoaded)
    {
        if (IsExempt(member))
            return null;
        if (!member.DeclaringType!.IsInstanceOfType(read))
            return JsonErrors.NotLoaded(member, put);
        (bool wasLoaded, _isLoaded) = (_isLoaded, _isLoaded && isLoaded);
        (Type type, object? value) = (TypeFacts.TypeOf(member), TypeFacts.ValueOf(member, put));
        Difference? found = Compare(value, TypeFacts.ValueOf(member, read), type);

        // A property that follows the clock differs from itself too.
        if (found is not null && !isLoaded && Compare(value, TypeFacts.ValueOf(member, put), type) is not null)
            found = null;
        _isLoaded = wasLoaded;
        return found;
    }
}
