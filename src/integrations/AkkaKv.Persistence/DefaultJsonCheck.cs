using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Akka.Serialization;
using Akka.Util;
using AkkaKv.Api.TypedJson;
using Newtonsoft.Json;

namespace AkkaKv.Persistence;

/// <summary>Compares an event or a snapshot with the copy that Akka's default serializer reads, which leaves out private state.</summary>
/// <remarks>As for a typed put, the program's own converters and the members that it has excluded are exempt.</remarks>
internal static class DefaultJsonCheck
{
    private static readonly Type[] Exclusions =
        [typeof(JsonIgnoreAttribute), typeof(JsonConverterAttribute), typeof(IgnoreDataMemberAttribute), typeof(NonSerializedAttribute)];

    private static readonly ConditionalWeakTable<MemberInfo, object> Excluded = [];

    /// <returns>Null if the value reads back. Otherwise the text of the refusal.</returns>
    public static string? RefusalOf(object value, Func<object> readBack, NewtonSoftJsonSerializer serializer)
    {
        string found;
        try
        {
            var comparison = new ValueComparison(root: null) { IsExempt = member => IsExempt(member, serializer) };
            if (comparison.Compare(value, readBack(), value.GetType()) is not { } difference)
                return null;
            found = $"{difference.Path} would not read back.";
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            found = $" would not read back: {failure.GetBaseException().Message}";
        }

        return $"{TypeFacts.NameOf(value.GetType())}{found} Nothing was stored. Give the member a public setter, a parameter of the "
            + "constructor or Newtonsoft's [JsonProperty]. Add [JsonIgnore] if it may be lost, or bind the type to another serializer.";
    }

    // Akka's own converters also take every member of the type object.
    private static bool IsExempt(MemberInfo member, NewtonSoftJsonSerializer serializer) =>
        (bool)Excluded.GetValue(member, static one => IsExcluded(one)) || (member is Type type && serializer.Settings.Converters.Any(
            converter => converter.GetType().Assembly != typeof(Serializer).Assembly && converter.CanConvert(type)));

    // A reference to an actor and an exception read back as other objects that serve as well. A delegate is no data.
    private static bool IsExcluded(MemberInfo member) => Array.Exists(Exclusions, attribute => member.IsDefined(attribute, inherit: true))
        || (member is Type type
            ? type.IsAssignableTo(typeof(ISurrogated)) || type.IsAssignableTo(typeof(Exception))
                || type.Assembly == typeof(JsonConvert).Assembly
            : TypeFacts.TypeOf(member).IsAssignableTo(typeof(Delegate)));
}
