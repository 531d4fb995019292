using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Core.Tests.Harness;

internal static class ReadResults
{
    /// <summary>The values of a successful read, as text.</summary>
    public static string[] Values(KvResult<EntrySnapshot> reply) =>
        [.. reply.Value.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span))];
}
