using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using ClrMember = System.Reflection.MemberInfo;

namespace AkkaKv.Api.TypedJson;

/// <summary>What reflection says about a type, whatever the options of the serializer are.</summary>
internal sealed class TypeFacts
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const string BackingEnd = ">k__BackingField";

    private static readonly ConditionalWeakTable<Type, TypeFacts> Known = [];

    private static readonly HashSet<Type> Scalars =
    [
        typeof(string), typeof(decimal), typeof(Half), typeof(Int128), typeof(UInt128), typeof(Guid), typeof(Version),
        typeof(TimeSpan), typeof(DateOnly), typeof(TimeOnly),
    ];

    private static readonly Type[] UnorderedKinds = [typeof(ISet<>), typeof(IImmutableSet<>), typeof(IDictionary<,>)];

    // These describe a collection, and hold none of its data.
    private static readonly string[] CollectionMembers =
        ["Count", "Capacity", "Keys", "Values", "Comparer", "IsReadOnly", "IsFixedSize", "IsSynchronized", "SyncRoot"];

    private TypeFacts(Type type)
    {
        List<ClrMember> all = [];
        for (Type? level = type; level is not null; level = level.BaseType)
            all.AddRange([.. level.GetProperties(Own), .. level.GetFields(Own)]);
        HashSet<string> ignored = [.. all.Where(IsIgnored).Select(static member => member.Name)];
        HasIgnoredMembers = ignored.Count > 0;
        State = [.. all.OfType<FieldInfo>().Select(MemberOf).Where(member => !ignored.Contains(member.Name))];
        IEnumerable<ClrMember> visible = all.Where(member => IsPublic(member) && !ignored.Contains(member.Name));
        Public = !typeof(IEnumerable).IsAssignableFrom(type) ? [.. visible]
            : IsGenerated(type) ? []
            : [.. visible.Where(static member => !IsOfLibrary(member.DeclaringType!) && !CollectionMembers.Contains(member.Name))];
        IsUnordered = typeof(IDictionary).IsAssignableFrom(type)
            || type.GetInterfaces().Any(static one => one.IsGenericType && UnorderedKinds.Contains(one.GetGenericTypeDefinition()));
    }

    /// <summary>The public properties and fields. Of a collection, only those that a program has added to its elements.</summary>
    public ClrMember[] Public { get; }

    /// <summary>All fields. A property takes the place of the field that the compiler has made for it.</summary>
    public ClrMember[] State { get; }

    /// <summary>Some members have [JsonIgnore]. The two lists leave them out.</summary>
    public bool HasIgnoredMembers { get; }

    /// <summary>A set or a dictionary, whose order follows from its comparer.</summary>
    public bool IsUnordered { get; }

    public static TypeFacts Of(Type type) => Known.GetValue(type, static one => new(one));

    /// <summary>True for a type whose Equals compares all of its value, and that JSON holds exactly.</summary>
    public static bool IsScalar(Type type) => type.IsPrimitive || type.IsEnum || Scalars.Contains(type);

    public static bool IsOfLibrary(Type type) => $"{type.Namespace}.".StartsWith("System.", StringComparison.Ordinal);

    public static bool IsGenerated(ClrMember member) => member.IsDefined(typeof(CompilerGeneratedAttribute), inherit: false);

    /// <summary>The property of a backing field, or else the field.</summary>
    public static ClrMember MemberOf(FieldInfo field) => field.Name.EndsWith(BackingEnd, StringComparison.Ordinal)
        ? field.DeclaringType!.GetProperty(field.Name[1..^BackingEnd.Length], Own) ?? (ClrMember)field
        : field;

    public static Type TypeOf(ClrMember member) => member is FieldInfo field ? field.FieldType : ((PropertyInfo)member).PropertyType;

    public static object? ValueOf(ClrMember member, object owner) =>
        member is FieldInfo field ? field.GetValue(owner) : ((PropertyInfo)member).GetValue(owner);

    /// <summary>As in C#, without namespaces.</summary>
    public static string NameOf(Type type) => type.IsGenericType
        ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(NameOf))}>"
        : type.Name;

    private static bool IsIgnored(ClrMember member) => member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
        is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading or JsonIgnoreCondition.WhenWriting;

    private static bool IsPublic(ClrMember member) => member is FieldInfo { IsPublic: true }
        || (member is PropertyInfo { GetMethod.IsPublic: true, PropertyType.IsByRefLike: false } one && one.GetIndexParameters() is []);
}
