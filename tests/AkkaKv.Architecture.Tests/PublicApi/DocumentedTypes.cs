using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;

namespace AkkaKv.Architecture.Tests.PublicApi;

/// <summary>Finds the types that the manual or a sample names, and those that these expose. Together they are the public API.</summary>
internal static class DocumentedTypes
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    /// <returns>Only types of AkkaKv, but also those of its implementation libraries.</returns>
    public static HashSet<Type> Among(IEnumerable<Type> publicTypes, IReadOnlySet<string> names)
    {
        var found = new HashSet<Type>();
        var pending = new Queue<Type>(publicTypes.Where(type => IsNamed(type, names)));
        while (pending.TryDequeue(out Type? type))
        {
            if (!type.Assembly.FullName!.StartsWith("AkkaKv.", StringComparison.Ordinal) || !found.Add(type))
                continue;
            foreach (Type exposed in ExposedBy(type))
                pending.Enqueue(exposed);
        }

        return found;
    }

    /// <summary>The types in its signatures, and its JSON converter, which the generated serializer of a program must reach.</summary>
    public static IEnumerable<Type> ExposedBy(Type type) => type.GetInterfaces().Where(one => one.IsVisible)
        .Concat(type.GetMembers(Declared).SelectMany(SignatureOf))
        .Concat(type.GetCustomAttributes<JsonConverterAttribute>().Select(json => json.ConverterType))
        .Append(type.BaseType).Append(type.DeclaringType)
        .OfType<Type>().SelectMany(PartsOf);

    // The caller of an extension method does not write the name of its class.
    private static bool IsNamed(Type type, IReadOnlySet<string> names) => names.Contains(type.Name.Split('`')[0])
        || type.GetMethods().Any(method => method.IsDefined(typeof(ExtensionAttribute)) && names.Contains(method.Name));

    // Properties and events count through their accessors.
    private static IEnumerable<Type?> SignatureOf(MemberInfo member) => member switch
    {
        FieldInfo field when field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly => [field.FieldType],
        MethodBase method when method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly =>
            [.. method.GetParameters().Select(parameter => parameter.ParameterType), (method as MethodInfo)?.ReturnType],
        _ => [],
    };

    private static IEnumerable<Type> PartsOf(Type type) => type switch
    {
        { HasElementType: true } => PartsOf(type.GetElementType()!),
        { IsConstructedGenericType: true } => type.GenericTypeArguments.SelectMany(PartsOf).Append(type.GetGenericTypeDefinition()),
        { IsGenericParameter: true } => type.GetGenericParameterConstraints()
            .Select(bound => bound.IsConstructedGenericType ? bound.GetGenericTypeDefinition() : bound)
            .Where(bound => !bound.IsGenericParameter),
        _ => [type],
    };
}
