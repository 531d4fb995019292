using System.Text.Json;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Services;

/// <summary>The names of the counters as people and metrics write them: <c>read_repairs</c>.</summary>
internal static class CounterNames
{
    private static readonly string[] Names = [.. Enum.GetNames<Counter>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    public static IReadOnlyDictionary<string, long> Of(IReadOnlyList<long> sums, long messagesDropped)
    {
        var named = new SortedDictionary<string, long>(StringComparer.Ordinal) { ["messages_dropped"] = messagesDropped };
        for (int kind = 0; kind < Names.Length; kind++)
            named.Add(Names[kind], sums[kind]);
        return named;
    }
}
