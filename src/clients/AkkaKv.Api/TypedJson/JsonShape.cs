using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api.TypedJson;

/// <summary>What System.Text.Json does with one type under one set of options. Each is judged once. See ADR 65.</summary>
internal sealed class JsonShape
{
    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonShape> Known = [];
    private static readonly Lock Judging = new();

    private Func<object, bool>? _survives;
    private bool _isJudging;
    private bool? _isPlain;

    private JsonShape(JsonTypeInfo info) => Info = info;

    public JsonTypeInfo Info { get; }

    public Type Type => Info.Type;

    public bool HasUsersConverter => Info.Converter.GetType().Assembly != typeof(JsonSerializer).Assembly;

    /// <summary>True for a value that certainly reads back as it is, unless it has invalid text. Others must be tried.</summary>
    public Func<object, bool> Survives => _survives ?? Judge();

    /// <inheritdoc cref="PlainTypes.IsPlain"/>
    public bool IsPlain => _isPlain ??= PlainTypes.IsPlain(this);

    /// <summary>The elements of a collection, or the values of a dictionary.</summary>
    public JsonShape? Elements => Info.ElementType is { } type ? Of(type) : null;

    /// <summary>The members by their names in JSON, as a read matches them.</summary>
    public Dictionary<string, JsonPropertyInfo> Members => field ??= Info.Properties
        .Where(static member => !member.IsExtensionData)
        .OrderBy(static member => member is { Get: null, Set: null })
        .DistinctBy(static member => member.Name, NameComparer)
        .ToDictionary(static member => member.Name, NameComparer);

    private StringComparer NameComparer =>
        Info.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    /// <summary>A nullable type has the shape of its value.</summary>
    public static JsonShape Of(JsonTypeInfo info) =>
        Known.GetValue(info, static one => new(one)) is var shape && Nullable.GetUnderlyingType(info.Type) is { } value
        && !shape.HasUsersConverter && shape.Of(value) is { } inner ? inner : shape;

    /// <summary>Another type under the same options; null if they have no metadata for it.</summary>
    public JsonShape? Of(Type type)
    {
        try
        {
            return Info.Options.TryGetTypeInfo(type, out JsonTypeInfo? info) ? Of(info) : null;
        }
        catch (Exception invalid) when (invalid is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Null for a member with a converter of its own.</summary>
    public JsonShape? Of(JsonPropertyInfo member) => member.CustomConverter is null ? Of(member.PropertyType) : null;

    public bool Loads(JsonPropertyInfo member) => member.Set is not null || member.AssociatedParameter is not null || Populates(member);

    public bool Populates(JsonPropertyInfo member) => JsonObjectCreationHandling.Populate
        == (member.ObjectCreationHandling ?? Info.PreferredPropertyObjectCreationHandling ?? Info.Options.PreferredObjectCreationHandling);

    private Func<object, bool> Judge()
    {
        lock (Judging)
        {
            // The type contains itself.
            if (_isJudging)
                return value => Survives(value);
            _isJudging = true;
            try
            {
                return _survives ??= PlainTypes.TestOf(this);
            }
            finally
            {
                _isJudging = false;
            }
        }
    }
}
