using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Server.Launch;

/// <summary>Requests over HTTP from a node that wants to join to the nodes of the cluster.</summary>
internal sealed class JoinClient(HttpClient http) : IClusterContact
{
    /// <inheritdoc/>
    public async Task<JoinAnswer> AskAsync(Uri node, ClusterFacts facts, ClusterMember member, CancellationToken cancellation)
    {
        // The handshake would refuse such a cluster too, but only after the join was staged there.
        if (await ChangesOfAsync(node, cancellation) is { } status)
            ReleaseCheck.RequireJoinable(node, status.Formats);
        var order = new JoinOrder
        {
            Cluster = facts.Name,
            Member = member,
            ProtocolMin = facts.ProtocolMin,
            ProtocolMax = facts.ProtocolMax,
            SecretFingerprint = facts.SecretFingerprint,
        };
        try
        {
            using var body = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(order, PlainJson.Bodies.JoinOrder));
            body.Headers.ContentType = new MediaTypeHeaderValue("application/json");
            using var answer = await http.PostAsync(new Uri(node, "/cluster/join"), body, cancellation);
            byte[] bytes = await answer.Content.ReadAsByteArrayAsync(cancellation);
            return answer.IsSuccessStatusCode ? Accepted(bytes) : Refused((int)answer.StatusCode, bytes);
        }
        catch (Exception failure) when (IsOfTheNetwork(failure, cancellation))
        {
            return JoinAnswer.Unreachable(failure.InnerException?.Message ?? failure.Message);
        }
    }

    /// <inheritdoc/>
    public async Task<string?> ClusterIdOfAsync(Uri node, CancellationToken cancellation) =>
        (await ChangesOfAsync(node, cancellation))?.ClusterId;

    /// <returns>Null when the node does not respond, or refuses.</returns>
    public Task<ClusterStatus?> ChangesOfAsync(Uri node, CancellationToken cancellation) =>
        GetAsync(new Uri(node, "/cluster/changes"), PlainJson.Bodies.ClusterStatus, cancellation);

    /// <inheritdoc/>
    public Task<RingInfo?> RingOfAsync(Uri node, CancellationToken cancellation) =>
        GetAsync(new Uri(node, "/cluster/ring"), PlainJson.Bodies.RingInfo, cancellation);

    /// <inheritdoc/>
    public Task<NodeHealth?> HealthOfAsync(Uri node, CancellationToken cancellation) =>
        GetAsync(new Uri(node, "/ready"), PlainJson.Bodies.NodeHealth, cancellation);

    private async Task<T?> GetAsync<T>(Uri url, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(await http.GetByteArrayAsync(url, cancellation), type);
        }
        catch (Exception failure) when (failure is JsonException || IsOfTheNetwork(failure, cancellation))
        {
            return null;
        }
    }

    public static bool IsOfTheNetwork(Exception failure, CancellationToken cancellation) =>
        failure is HttpRequestException or IOException or SocketException
        || (failure is OperationCanceledException && !cancellation.IsCancellationRequested);

    private static JoinAnswer Accepted(byte[] bytes)
    {
        try
        {
            var body = JsonSerializer.Deserialize(bytes, PlainJson.Bodies.JoinBody);
            return body?.Configuration is { } text
                ? JoinAnswer.Accepted(Convert.FromBase64String(text), body.Detail)
                : JoinAnswer.Unreadable();
        }
        catch (Exception malformed) when (malformed is JsonException or FormatException)
        {
            return JoinAnswer.Unreadable();
        }
    }

    private static JoinAnswer Refused(int status, byte[] bytes)
    {
        try
        {
            if (JsonSerializer.Deserialize(bytes, PlainJson.Bodies.ProblemDocument) is { Detail: { } detail } problem)
                return JoinAnswer.Refused(problem.Reason ?? problem.Type.Split(':')[^1], detail);
        }
        catch (JsonException)
        {
            // Reported below.
        }

        if (bytes.AsSpan().StartsWith("This port requires TLS"u8))
            return JoinAnswer.Refused("no-node", "it requires TLS. Use https://, and start this node with --certs.");
        return JoinAnswer.Refused("no-node", $"its response was {status}, so it is not an AkkaKv node of this release. Correct the URL.");
    }
}
