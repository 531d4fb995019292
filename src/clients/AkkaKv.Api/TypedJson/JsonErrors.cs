using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using static AkkaKv.Api.TypedJson.TypeFacts;
using ClrMember = System.Reflection.MemberInfo;

namespace AkkaKv.Api.TypedJson;

/// <summary>Says why a value cannot be stored as JSON, and how to change its type.</summary>
internal static class JsonErrors
{
    private const string UseNewerType =
        "Update the key with a type that has these members, or replace all of it with PutAsync or DropsUnknownMembers.";

    // A cycle has no deepest member.
    private const int StepsMax = 8;

    public static Difference Reversed { get; } = new("", "JSON reverses a stack. Use a List or an array.");

    public static AkkaKvFormatException Refused(Type root, Difference found, Exception? reason = null) => new(
        new KvError(KvErrorCode.UpdateFailed, $"{NameOf(root)}{found.Path} would not read back, so nothing was written. {found.Cure}"),
        reason);

    public static Difference Changed(object? put, Type declared) => new("", put switch
    {
        string text when text.Any(char.IsSurrogate) => "If the text has half of a surrogate pair, correct it, or store it as bytes.",
        char half when char.IsSurrogate(half) => "It is half of a surrogate pair. Store it as a number.",
        DateTime { Kind: DateTimeKind.Local } => "Use UTC or a DateTimeOffset.",
        _ => "A constructor, a setter or an option of the serializer changes it. Make it a property that keeps what it is given, or add "
            + $"a JsonConverter for {NameOf(declared)}.",
    });

    public static Difference OtherType(Type put, Type read, Type declared) => new("", declared == typeof(object)
        ? $"It is a {NameOf(put)}, but an object is read as a {NameOf(read)}. Declare it with its own type, or as a JsonElement."
        : $"It is a {NameOf(put)}, but would be read as a {NameOf(read)}. {Derive(put, declared)}");

    public static Difference OtherElements(Type declared) =>
        new("", $"Its {NameOf(declared)} would have other elements. Use a List or an array, with a setter that keeps it.");

    public static Difference Hidden(Type type) => new("", $"JSON lacks the private state of a {NameOf(type)}. {Convert(type)}");

    public static Difference NotLoaded(ClrMember member, object owner) => new("", (member, owner) switch
    {
        (_, IEnumerable) => "JSON has only the elements of a collection. Put the collection and this member side by side in a record.",
        (FieldInfo, _) => "The serializer leaves this field out. Set IncludeFields, add [JsonInclude], or make it a settable property.",
        _ when IsOfLibrary(owner.GetType()) => $"A read cannot set it. {Convert(owner.GetType())}",
        _ => "A read cannot set it. Give it a public setter or a parameter of the constructor, or add [JsonIgnore] if it may be lost.",
    });

    /// <summary>Finds the innermost part of a value that the serializer cannot write or read.</summary>
    public static Difference Failed(JsonShape shape, object value, Exception reason)
    {
        string path = "";
        for (int step = 0; step < StepsMax; step++)
        {
            if (PartsOf(shape, value).FirstOrDefault(Fails) is not { } part)
                break;
            if (part.Throws)
                return new(path + part.Step, $"{reason.GetBaseException().Message} Correct its getter, or add [JsonIgnore].");
            (path, shape, value) = (path + part.Step, part.Shape!, part.Value!);
        }

        return new(path, $"{reason.GetBaseException().Message} " + value switch
        {
            double or float or Half => "Set NumberHandling to AllowNamedFloatingPointLiterals.",
            IEnumerable and not string => $"Use an array, a List, a HashSet, or a Dictionary with simple keys for {NameOf(shape.Type)}.",
            _ when value.GetType() != shape.Type && !IsOfLibrary(shape.Type) => Derive(value.GetType(), shape.Type),
            _ when IsOfLibrary(shape.Type) => Convert(value.GetType()),
            _ => $"Give {NameOf(shape.Type)} a public constructor whose parameters match its properties, and add [JsonIgnore] to a "
                + "property that leads back to its owner.",
        });
    }

    public static AkkaKvFormatException Ambiguous(EntryKey key, string path) => NotKept(
        key, $"Elements of {path} have members that the type lacks, and it is unclear which new element each has become. Change "
            + $"elements in place and keep their first member, or add and remove them in separate updates. {UseNewerType}");

    public static AkkaKvFormatException Erased(EntryKey key, string path) =>
        NotKept(key, $"The read could not load all of {path}, and the new value would erase the rest. {UseNewerType}");

    public static AkkaKvFormatException Disputed(EntryKey key, string path) =>
        NotKept(key, $"Its siblings differ in {path}, which the type cannot load and so cannot merge. {UseNewerType}");

    private static AkkaKvFormatException NotKept(EntryKey key, string text) =>
        new(new KvError(KvErrorCode.UpdateFailed, $"Nothing was written to {key}. {text}"));

    private static string Derive(Type found, Type declared) =>
        $"Add [JsonDerivedType(typeof({NameOf(found)}), \"{NameOf(found)}\")] to {NameOf(declared)}.";

    private static string Convert(Type type) => $"Add a JsonConverter for {NameOf(type)}, or store it as a string.";

    private static List<Part> PartsOf(JsonShape shape, object value)
    {
        (List<Part> parts, string step) = ([], "");
        try
        {
            JsonShape own = shape.Info.PolymorphismOptions?.DerivedTypes.Any(one => one.DerivedType == value.GetType()) is true
                ? shape.Of(value.GetType()) ?? shape
                : shape;
            foreach (JsonPropertyInfo member in own.Info.Properties)
            {
                step = $".{(member.AttributeProvider as ClrMember)?.Name ?? member.Name}";
                parts.Add(new(step, own.Of(member), member.Get?.Invoke(value)));
            }

            if (own.Elements is { } shared && ((value as IDictionary)?.Values ?? value as IEnumerable) is { } elements)
                parts.AddRange(elements.Cast<object?>().Select((element, at) => new Part($"[{at}]", shared, element)));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // Without a step, a collection could not be enumerated. It is then the innermost part.
            parts.Add(new(step, Shape: null, Value: null, Throws: step is not ""));
        }

        return parts;
    }

    private static bool Fails(Part part)
    {
        try
        {
            if (part is { Shape.Info: { } info, Value: not null })
                _ = JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(part.Value, info), info);
            return part.Throws;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return true;
        }
    }

    private sealed record Part(string Step, JsonShape? Shape, object? Value, bool Throws = false);
}
