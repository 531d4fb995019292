using System.Linq.Expressions;
using System.Reflection;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Marks a public static method that <see cref="ProtoMapper"/> calls wherever the type of its first parameter must become the type of its
/// result. A second parameter receives the sender. A method that reads a peer's input checks all of it.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ConvertsAttribute : Attribute;

/// <summary>
/// Marks a public static method that <see cref="ProtoMapper"/> calls for each value of its parameter's type that it reads by name. The
/// check of a Protocol Buffers message runs before the record is made, and may correct a field. The check of a record runs afterwards.
/// </summary>
/// <param name="fields">If there are any, the method checks only the fields with these names, in every message.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class ChecksAttribute(params string[] fields) : Attribute
{
    public string[] Fields => fields;
}

/// <summary>Finds the conversions and checks of this assembly. Two for the same types are an error.</summary>
internal static class MappingRules
{
    private static readonly Dictionary<(Type From, Type To), MethodInfo> Conversions = [];
    private static readonly Dictionary<(Type Type, string Field), MethodInfo> Checks = [];

    static MappingRules()
    {
        IEnumerable<Type> classes = typeof(MappingRules).Assembly.GetTypes().Where(type => type is { IsAbstract: true, IsSealed: true });
        foreach (MethodInfo method in classes.SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static)))
        {
            if (method.IsDefined(typeof(ConvertsAttribute)))
                Conversions.Add((method.GetParameters()[0].ParameterType, method.ReturnType), method);
            foreach (string field in method.GetCustomAttribute<ChecksAttribute>()?.Fields.DefaultIfEmpty("") ?? [])
                Checks.Add((method.GetParameters()[0].ParameterType, field), method);
        }
    }

    /// <summary>The last parameter of each compiled mapping.</summary>
    public static ParameterExpression Sender { get; } = Expression.Parameter(typeof(NodeId), "sender");

    /// <summary>A call of the value's conversion; null if none is written by hand.</summary>
    public static MethodCallExpression? Conversion(Expression value, Type to) => Conversions.GetValueOrDefault((value.Type, to)) switch
    {
        null => null,
        var method => method.GetParameters().Length == 1 ? Expression.Call(method, value) : Expression.Call(method, value, Sender),
    };

    /// <summary>A call of the value's check, or an empty statement.</summary>
    public static Expression Check(Expression value, string field = "") =>
        Checks.TryGetValue((value.Type, field), out MethodInfo? method) ? Expression.Call(method, value) : Expression.Empty();
}
