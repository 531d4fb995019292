using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>The ring and the limits for clients. Each partition lists its owners as indexes of the members.</summary>
internal sealed record RoutingBody(
    IReadOnlyList<RoutingMember> Members, IReadOnlyList<int[]> Owners, CopyLimits? Limits = null, int? RedisPort = null);

/// <summary>A member, and its URL if it has one.</summary>
internal sealed record RoutingMember(string Name, string? Url, string? Datacenter);

/// <summary>Gives every user the cluster's id, this node's name and the owners, so that clients can send a key to an owner.</summary>
internal sealed class RoutingRoute(Lazy<IAkkaKvNode> node, TimeProvider clock, int? redisPort)
{
    /// <summary>An event loop lists the ring, so all requests within this time share one listing.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(1);

    private readonly Lock sync = new();
    private Task<KvResult<Snapshot>>? latest;
    private long madeAt;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapPlain("/cluster/routing", [HttpMethods.Get, HttpMethods.Head], RoutePermissions.ByHandler, AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        if (!(await LatestAsync()).TryGetValue(out Snapshot? snapshot, out KvError? error))
        {
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
            return;
        }

        context.Response.Headers[KvHeaders.Cluster] = snapshot.ClusterId;
        context.Response.Headers[KvHeaders.Node] = snapshot.Node;
        DateTimeOffset now = clock.GetUtcNow() + ((node.Value as ILocalNode)?.ClockCorrection ?? TimeSpan.Zero);
        context.Response.Headers[KvHeaders.Time] = $"{now.UtcDateTime:O}";
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, snapshot.Body);
    }

    private Task<KvResult<Snapshot>> LatestAsync()
    {
        lock (sync)
        {
            if (latest is null || (latest.IsCompleted && clock.GetElapsedTime(madeAt) >= Lifetime))
                (madeAt, latest) = (clock.GetTimestamp(), Task.Run(MakeAsync));
            return latest;
        }
    }

    private async Task<KvResult<Snapshot>> MakeAsync()
    {
        if (!(await node.Value.StatusAsync()).TryGetValue(out ClusterStatus? status, out KvError? error)
            || !(await node.Value.RingAsync()).TryGetValue(out RingInfo? ring, out error))
            return error;
        if (ring.Members.FirstOrDefault(static member => member.Self) is not { } self)
            return NodeErrors.NoRing();

        // Leaves the event loop that has completed the call.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var indexes = ring.Members.Index().ToDictionary(static each => each.Item.Name, static each => each.Index, StringComparer.Ordinal);
        var body = new RoutingBody(
            [.. ring.Members.Select(static member => new RoutingMember(member.Name, member.HttpEndpoint, member.Datacenter))],
            [.. ring.Owners.Select(owners => owners.Select(owner => indexes[owner]).ToArray())],
            CopyLimits.Of(node.Value.Limits),
            redisPort);
        return new Snapshot(status.ClusterId, self.Name, JsonSerializer.SerializeToUtf8Bytes(body, PlainJson.Bodies.RoutingBody));
    }

    private sealed record Snapshot(string ClusterId, string Node, byte[] Body);
}
