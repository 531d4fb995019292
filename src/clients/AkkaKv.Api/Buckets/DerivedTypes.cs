using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api.Buckets;

/// <summary>Warns when System.Text.Json writes an object as its base type, which silently drops the object's own members.</summary>
internal static class DerivedTypes
{
    private static readonly ConcurrentDictionary<(Type Declared, Type Found), bool> Reported = new();

    /// <summary>Checks each object of this type, also inside of other values.</summary>
    public static void AddCheck(JsonTypeInfo type)
    {
        if (MayLoseMembers(type))
            type.OnSerializing += value => Checked(value, type);
    }

    public static T Checked<T>(T value, JsonTypeInfo type)
    {
        if (MayLoseMembers(type) && value?.GetType() is { } found && found != type.Type && Reported.TryAdd((type.Type, found), true))
        {
            ValueSerializer.OnWarning(
                $"A value of the type {found.Name} is stored as {type.Type.Name}, so it loses its type and its own members. "
                + $"Add [JsonDerivedType(typeof({found.Name}), \"{found.Name}\")] to {type.Type.Name}.");
        }

        return value;
    }

    private static bool MayLoseMembers(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null };
}
