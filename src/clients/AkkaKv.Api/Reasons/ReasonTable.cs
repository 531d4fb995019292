using System.Reflection;

namespace AkkaKv.Api.Reasons;

/// <summary>Makes reasons from facts that another node sent. The names and facts of these kinds stay the same in later releases.</summary>
internal static class ReasonTable
{
    private static readonly Dictionary<string, MethodInfo> Kinds =
        new[] { typeof(NodeReasons), typeof(TransferReasons), typeof(ComparisonReasons) }
            .SelectMany(type => type.GetMethods(BindingFlags.Public | BindingFlags.Static | BindingFlags.DeclaredOnly))
            .ToDictionary(method => method.Name, StringComparer.Ordinal);

    /// <returns>Null when this release does not know the kind, or knows it with other facts.</returns>
    public static Reason? Find(string kind, object?[] facts)
    {
        if (!Kinds.TryGetValue(kind, out MethodInfo? method))
            return null;
        ParameterInfo[] parameters = method.GetParameters();
        bool fits = parameters.Length == facts.Length
            && parameters.Zip(facts).All(pair => pair.First.ParameterType.IsInstanceOfType(pair.Second));
        return fits ? (Reason?)method.Invoke(null, facts) : null;
    }
}
