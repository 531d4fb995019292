using System.Net;
using System.Numerics;
using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Sending;

/// <summary>The node behind a URL. The cluster's id is empty until the cluster is founded.</summary>
internal sealed record NodeIdentity(string ClusterId, string Name);

/// <summary>The members of a cluster, and for each partition the indexes of its owners among them.</summary>
internal sealed record ReportedRing(string ClusterId, (string Name, Uri? Url, string? Datacenter)[] Members, int[][] Owners);

/// <summary>Requests and responses of <c>/cluster/routing</c>.</summary>
internal static class RingReader
{
    private const int MembersMax = 1024;

    /// <summary>HEAD asks for the identity, and GET for the ring too.</summary>
    public static CallShape ShapeOf(HttpMethod method, TimeSpan timeout) =>
        new(method, "/cluster/routing", IsRead: true, [HttpStatusCode.OK], timeout) { RequiredHeader = KvHeaders.Node };

    /// <summary>Null after an error, such as the 404 of a proxy.</summary>
    public static NodeIdentity? IdentityOf(Attempt attempt) => attempt is { Error: null, Received: { } received }
        ? new NodeIdentity(received.Header(KvHeaders.Cluster) ?? "", received.Header(KvHeaders.Node)!)
        : null;

    /// <summary>Null unless the response is a valid ring.</summary>
    public static ReportedRing? RingOf(Attempt attempt)
    {
        if (IdentityOf(attempt) is not { } identity)
            return null;
        try
        {
            using var document = JsonDocument.Parse(attempt.Received!.Body);
            (string, Uri?, string?)[] members = [.. document.RootElement.GetProperty("members").EnumerateArray().Select(MemberOf)];
            int[][] owners = [.. document.RootElement.GetProperty("owners").EnumerateArray().Select(IndexesOf)];
            bool isValid = members.Length <= MembersMax && BitOperations.IsPow2(owners.Length)
                && owners.SelectMany(static indexes => indexes).All(index => (uint)index < members.Length);
            return isValid ? new ReportedRing(identity.ClusterId, members, owners) : null;
        }
        catch (Exception invalid) when (invalid is JsonException or FormatException or KeyNotFoundException or InvalidOperationException)
        {
            return null;
        }
    }

    private static int[] IndexesOf(JsonElement list) => [.. list.EnumerateArray().Select(static index => index.GetInt32())];

    private static (string, Uri?, string?) MemberOf(JsonElement member) => (
        member.GetProperty("name").ToString(),
        member.TryGetProperty("url", out var text) && Uri.TryCreate(text.GetString(), UriKind.Absolute, out Uri? url) ? url : null,
        member.TryGetProperty("datacenter", out var datacenter) ? datacenter.GetString() : null);
}
