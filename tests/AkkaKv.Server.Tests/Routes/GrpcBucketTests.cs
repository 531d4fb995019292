using AkkaKv.Grpc.V1;
using AkkaKv.Tests.Shared;
using Grpc.Core;
using static AkkaKv.Server.Tests.Routes.RoutesServer;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class GrpcBucketTests(ServedNode node)
{
    [Fact]
    public async Task Buckets_are_managed_within_the_permissions_and_audited()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await StartAsync(node.Facade(test.Access));
        await test.SetUserAsync("ann", "read,write@managed", "delete@managed/k", "read,write@hidden/k");
        Metadata ann = [new("authorization", $"Bearer {await test.TokenAsync("ann")}")];
        var buckets = new Buckets.BucketsClient(server.Channel);
        var configure = new ConfigureBucketRequest { Bucket = "managed", Settings = new() { W = 1, DefaultTtl = new() { Seconds = 60 } } };
        configure.Settings.EvictAboveBytes = 1L << 40;
        await server.Kv.PutAsync(new() { Key = KeyOf("managed") }, ann);
        await server.Kv.PutAsync(new() { Key = KeyOf("hidden") }, ann);

        (await buckets.ListBucketsAsync(new(), ann)).Buckets.Select(one => (one.Name, one.Keys)).ShouldBe([("managed", 1L)]);
        await RefusedAsync(buckets.ListBucketsAsync(new()), StatusCode.Unauthenticated, "unauthenticated");
        await RefusedAsync(buckets.GetBucketAsync(new() { Bucket = "hidden" }, ann), StatusCode.PermissionDenied, "forbidden");
        await RefusedAsync(buckets.EmptyBucketAsync(new() { Bucket = "managed" }, ann), StatusCode.PermissionDenied, "forbidden");
        await RefusedAsync(buckets.ConfigureBucketAsync(configure, ann), StatusCode.PermissionDenied, "forbidden");

        await test.SetUserAsync("ann", "write,delete@managed", "operator");
        test.Events.Clear();
        await buckets.ConfigureBucketAsync(configure, ann);
        await buckets.EmptyBucketAsync(new() { Bucket = "managed" }, ann);

        Bucket shown = await buckets.GetBucketAsync(new() { Bucket = "managed" }, ann);
        (shown.HasKeys, shown.Keys, shown.Settings).ShouldBe((true, 0, configure.Settings));
        string.Join('|', test.Events.Select(one => $"{one.User} {one.Detail}")).ShouldMatch("^ann configure managed .*60000ms.*; done.ann empty managed; done$");
    }
}
