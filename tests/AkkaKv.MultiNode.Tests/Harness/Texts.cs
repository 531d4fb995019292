using System.Text;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>The specs write each value as text.</summary>
internal static class Texts
{
    public static KvPut Put(this EntryKey key, string value, CausalContext? context = null) =>
        new(key, new PutRequest(Encoding.UTF8.GetBytes(value)) { Context = context });

    /// <summary>The values of a read that must have succeeded, sorted.</summary>
    public static string[] Values(this KvGetResponse read)
    {
        read.Error.ShouldBeNull();
        return [.. read.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span)).Order(StringComparer.Ordinal)];
    }
}
