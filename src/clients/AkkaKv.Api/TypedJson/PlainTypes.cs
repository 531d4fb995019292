using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClrMember = System.Reflection.MemberInfo;

namespace AkkaKv.Api.TypedJson;

/// <summary>Finds the values that need not be read back at a put. In doubt it says no, which costs only time.</summary>
internal static class PlainTypes
{
    public static readonly Func<object, bool> Always = static _ => true;

    private static readonly Func<object, bool> Never = static _ => false;

    private static readonly HashSet<Type> Collections =
    [
        typeof(List<>), typeof(HashSet<>), typeof(Dictionary<,>), typeof(ImmutableArray<>), typeof(ImmutableList<>),
        typeof(IEnumerable<>), typeof(ICollection<>), typeof(IList<>), typeof(IReadOnlyCollection<>), typeof(IReadOnlyList<>),
        typeof(IDictionary<,>), typeof(IReadOnlyDictionary<,>),
    ];

    /// <inheritdoc cref="JsonShape.Survives"/>
    public static Func<object, bool> TestOf(JsonShape shape) => shape.Info switch
    {
        _ when shape.HasUsersConverter => Always,
        { Options.ReferenceHandler: not null } or { Options.DictionaryKeyPolicy: not null } => Never,
        { OnSerializing: not null } or { OnSerialized: not null } or { OnDeserializing: not null } or { OnDeserialized: not null } => Never,
        var info when WritesStrings(info.NumberHandling) || WritesStrings(info.Options.NumberHandling) => Never,
        { Kind: JsonTypeInfoKind.None } => TestOfScalar(shape.Type),
        { Kind: JsonTypeInfoKind.Object } => TestOfObject(shape),
        { PolymorphismOptions: null } => TestOfCollection(shape),
        _ => Never,
    };

    /// <summary>True when JSON has all the state of an object, and a read stores it without running code that could change it.</summary>
    /// <remarks>Its other properties are computed from that state.</remarks>
    public static bool IsPlain(JsonShape shape)
    {
        JsonPropertyInfo[] loaded = [.. shape.Info.Properties.Where(shape.Loads)];
        return !shape.Type.IsAbstract
            && loaded.All(member => IsStoredAsIs(shape, member))
            && TypeFacts.Of(shape.Type).State.All(state => loaded.Any(member => IsSame(member, state)))
            && HasPlainConstructor(shape.Info, [.. loaded.Where(static one => one.AssociatedParameter is { IsMemberInitializer: false })]);
    }

    private static bool IsSame(JsonPropertyInfo member, ClrMember? other) =>
        other is not null && member.AttributeProvider is ClrMember own && own.HasSameMetadataDefinitionAs(other);

    private static bool WritesStrings(JsonNumberHandling? handling) => handling?.HasFlag(JsonNumberHandling.WriteAsString) is true;

    private static bool IsStoredAsIs(JsonShape shape, JsonPropertyInfo member)
    {
        // Generated code cannot reach a member that is not public, and throws only when it tries.
        bool needsPublic = shape.Info.OriginatingResolver is JsonSerializerContext;
        bool isStorage = member.AttributeProvider switch
        {
            FieldInfo field => field.IsPublic || !needsPublic,
            PropertyInfo property => property.GetAccessors(nonPublic: true).All(TypeFacts.IsGenerated)
                && (!needsPublic || property.GetAccessors(nonPublic: true).All(static accessor => accessor.IsPublic)),
            _ => false,
        };

        // A member that is left out reads back as its initial value.
        bool startsEmpty = member.AssociatedParameter is { HasDefaultValue: false };
#pragma warning disable SYSLIB0020 // A program may still set the obsolete option.
        bool omitsEmpty = member.Options is { DefaultIgnoreCondition: not JsonIgnoreCondition.Never } or { IgnoreNullValues: true };
#pragma warning restore SYSLIB0020
        return isStorage && (startsEmpty || !omitsEmpty) && !shape.Populates(member) && !WritesStrings(member.NumberHandling)
            && member is { Get: not null, ShouldSerialize: null, IsExtensionData: false, Name: not ['$', ..] }
            && member.Options is { IgnoreReadOnlyProperties: false, IgnoreReadOnlyFields: false }
            && !member.AttributeProvider!.IsDefined(typeof(JsonIgnoreAttribute), inherit: false)
            && !(member.IsRequired && omitsEmpty);
    }

    private static bool HasPlainConstructor(JsonTypeInfo info, JsonPropertyInfo[] passed)
    {
        if (info.CreateObject is not null && passed is [])
            return true;
        return info.ConstructorAttributeProvider is ConstructorInfo constructor && constructor.GetParameters().Length == passed.Length
            && (passed is [] || (ConstructorScan.MembersOf(constructor) is { } stored
                && passed.All(member => IsSame(member, stored[member.AssociatedParameter!.Position]))));
    }

    // A local time that the time zone skips reads back as another one.
    private static Func<object, bool> TestOfScalar(Type type) =>
        TypeFacts.IsScalar(type) || type == typeof(DateTimeOffset) || type == typeof(byte[]) ? Always
        : type == typeof(DateTime) ? static time => ((DateTime)time).Kind != DateTimeKind.Local
        : Never;

    private static Func<object, bool> TestOfObject(JsonShape shape)
    {
        (Type type, Func<object, bool> members) = (shape.Type, shape.IsPlain ? TestOfMembers(shape) : Never);
        if (type.IsSealed)
            return members;
        Dictionary<Type, Func<object, bool>> derived = (shape.Info.PolymorphismOptions?.DerivedTypes ?? [])
            .Where(one => one.TypeDiscriminator is not null && one.DerivedType != type)
            .ToDictionary(static one => one.DerivedType, one => shape.Of(one.DerivedType)?.Survives ?? Never);
        return value => value.GetType() == type ? members(value) : derived.GetValueOrDefault(value.GetType(), Never)(value);
    }

    private static Func<object, bool> TestOfMembers(JsonShape shape)
    {
        (Func<object, object?> Get, Func<object, bool> Test)[] open = [.. shape.Info.Properties
            .Where(member => shape.Loads(member) && member.CustomConverter is null)
            .Select(member => (member.Get!, Test: shape.Of(member)?.Survives ?? Never))
            .Where(static member => member.Test != Always)];
        return open is [] ? Always : Test;

        bool Test(object value)
        {
            foreach ((Func<object, object?> get, Func<object, bool> test) in open)
            {
                if (get(value) is { } member && !test(member))
                    return false;
            }

            return true;
        }
    }

    private static Func<object, bool> TestOfCollection(JsonShape shape)
    {
        Type type = shape.Type;
        bool isKnown = type.IsSZArray || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition()));
        if (!isKnown || shape.Elements?.Survives is not { } test || (shape.Info.KeyType is { } key && !TypeFacts.IsScalar(key)))
            return Never;
        if (type.IsSealed && test == Always)
            return Always;
        bool isDictionary = shape.Info.Kind == JsonTypeInfoKind.Dictionary;
        return value => (value.GetType() == type || TypeFacts.Of(value.GetType()).Public is [])
            && (test == Always || AllPass(isDictionary ? (value as IDictionary)?.Values : (IEnumerable)value, test));
    }

    private static bool AllPass(IEnumerable? elements, Func<object, bool> test)
    {
        foreach (object? element in elements ?? Array.Empty<object>())
        {
            if (element is not null && !test(element))
                return false;
        }

        return elements is not null;
    }
}
