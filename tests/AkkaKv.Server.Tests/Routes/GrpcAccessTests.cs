using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Grpc.V1;
using AkkaKv.Tests.Shared;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1;
using static AkkaKv.Server.Tests.Routes.RoutesServer;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class GrpcAccessTests(ServedNode node)
{
    private static readonly string[] All = ["read", "write", "delete", "ids", "operator", "members", "users"];

    [Theory]
    [InlineData("access")]
    [InlineData("strong:access")]
    public async Task Each_method_serves_only_the_users_with_its_permissions_and_audits_the_others(string bucket)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await StartAsync(node.Facade(test.Access));
        Metadata ann = await LoginAsync(test), expired = Bearer(await test.ExpiredTokenAsync("admin"));
        Key key = KeyOf(bucket, "eu-1");
        foreach (string method in KeyValue.Descriptor.Methods.Select(method => method.Name))
        {
            (string permission, var call) = CallOf(server.Kv, method);
            string[] needed = permission is "write" or "delete" && bucket != "access" ? [permission, "read"] : [permission];
            await RefusedAsync(call(key, []), StatusCode.Unauthenticated, "unauthenticated");
            await RefusedAsync(call(key, expired), StatusCode.Unauthenticated, "unauthenticated");
            foreach (string missing in needed)
            {
                await test.SetUserAsync("ann", [.. All.Except([missing])]);
                test.Events.Clear();
                await RefusedAsync(call(key, ann), StatusCode.PermissionDenied, "forbidden");
                AuditEvent audited = test.Events.ShouldHaveSingleItem();
                (audited.Source.Protocol, audited.User, audited.Action).ShouldBe(("grpc", "ann", $"POST /akkakv.v1.KeyValue/{method}"));
            }

            await test.SetUserAsync("ann", permission == "ids" ? permission : $"{string.Join(',', needed)}@{bucket}/eu-");
            await call(key, ann);
            if (permission != "ids")
                await RefusedAsync(call(KeyOf(bucket, "eu"), ann), StatusCode.PermissionDenied, "forbidden");
        }
    }

    [Theory]
    [InlineData("none", false)]
    [InlineData("wrong password", false)]
    [InlineData("expired token", false)]
    [InlineData("revoked certificate", false)]
    [InlineData("foreign certificate", false)]
    [InlineData("password", true)]
    [InlineData("token", true)]
    [InlineData("certificate", true)]
    public async Task Over_TLS_each_method_serves_only_valid_credentials_with_a_permission(string kind, bool isValid)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await StartAsync(node.Facade(test.Access), certificates: test.Certificates);
        await test.SetUserAsync("ann", All);
        (Metadata headers, X509Certificate2? certificate) = await CredentialsAsync(test, kind);
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = test.Certificates.ChainPolicy();
        handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) => certificate!;
        using var channel = GrpcChannel.ForAddress(
            $"https://{server.Http.BaseAddress!.Authority}", new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
        Func<Task>[] calls =
        [
            .. KeyValue.Descriptor.Methods.Select(method => CallOf(new KeyValue.KeyValueClient(channel), method.Name).Call)
                .Select(call => new Func<Task>(() => call(KeyOf("tls"), headers))),
        ];

        foreach (Func<Task> call in calls)
            await (isValid ? call() : RefusedAsync(call(), StatusCode.Unauthenticated, "unauthenticated"));
        await test.SetUserAsync("ann");
        foreach (Func<Task> call in isValid ? calls : [])
            await RefusedAsync(call(), StatusCode.PermissionDenied, "forbidden");
    }

    [Fact]
    public async Task The_bucket_of_the_users_is_refused_even_without_logins()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        foreach (var (_, call) in KeyValue.Descriptor.Methods.Select(method => CallOf(server.Kv, method.Name))
            .Where(one => one.Needs != "ids"))
        {
            await RefusedAsync(call(KeyOf(Principal.ReservedBucket), []), StatusCode.PermissionDenied, "forbidden");
            await call(KeyOf($"{Principal.ReservedBucket}2"), []);
        }
    }

    [Fact]
    public async Task Health_needs_no_login_and_reflection_does()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await StartAsync(node.Facade(test.Access));
        (await new Health.HealthClient(server.Channel).CheckAsync(new())).Status.ShouldBe(HealthCheckResponse.Types.ServingStatus.Serving);
        using var anonymous = new ServerReflection.ServerReflectionClient(server.Channel).ServerReflectionInfo();
        await RefusedAsync(anonymous.ResponseStream.MoveNext(), StatusCode.Unauthenticated, "unauthenticated");
        (await GrpcTests.ListServicesAsync(server.Channel, await LoginAsync(test))).ShouldContain("akkakv.v1.KeyValue");
    }

    [Theory]
    [InlineData(StatusCode.Unauthenticated, "unauthenticated")]
    [InlineData(StatusCode.PermissionDenied, "forbidden")]
    public async Task A_watch_shows_no_write_after_its_user_or_its_permission_is_removed(StatusCode code, string type)
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using RoutesServer server = await StartAsync(node.Facade(test.Access));
        Metadata admin = Bearer(await test.TokenAsync("admin"));
        using var watch = server.Kv.Watch(new() { Bucket = type }, await LoginAsync(test, "read"));
        await watch.ResponseStream.MoveNext();
        await server.Kv.PutAsync(new() { Key = KeyOf(type) }, admin);
        (await NextWriteAsync(watch)).Key.ShouldBe(KeyOf(type));

        await (code == StatusCode.Unauthenticated ? test.ChangeAsync(new(AccessAction.RemoveUser, "ann")) : test.SetUserAsync("ann"));
        await server.Kv.PutAsync(new() { Key = KeyOf(type) }, admin);

        await RefusedAsync(NextWriteAsync(watch), code, type);
    }

    private static Metadata Bearer(string token) => new() { { "authorization", $"Bearer {token}" } };

    private static Metadata Basic(string password) =>
        new() { { "authorization", $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"ann:{password}"))}" } };

    private static async Task<(Metadata, X509Certificate2?)> CredentialsAsync(TestAccess test, string kind) => kind switch
    {
        "none" => ([], null),
        "wrong password" => (Basic("a-wrong-password"), null),
        "expired token" => (Bearer(await test.ExpiredTokenAsync("ann")), null),
        "revoked certificate" => ([], await test.RevokedCertificateAsync("ann")),
        "foreign certificate" => ([], test.ForeignCertificate("ann")),
        "password" => (Basic(TestAccess.Password), null),
        "token" => (Bearer(await test.TokenAsync("ann")), null),
        "certificate" => ([], test.Certificate("ann")),
        _ => throw new ArgumentException($"Add the credentials '{kind}' to this test."),
    };

    private static async Task<Metadata> LoginAsync(TestAccess test, params string[] grants)
    {
        await test.SetUserAsync("ann", grants);
        return Bearer(await test.TokenAsync("ann"));
    }

    private static (string Needs, Func<Key, Metadata, Task> Call) CallOf(KeyValue.KeyValueClient kv, string method) => method switch
    {
        "Get" => ("read", (key, user) => kv.GetAsync(new() { Key = key }, user).ResponseAsync),
        "GetStream" => ("read", (key, user) => kv.GetStream(new() { Key = key }, user).ResponseStream.MoveNext()),
        "Put" => ("write", (key, user) => kv.PutAsync(new() { Key = key }, user).ResponseAsync),
        "Delete" => ("delete", (key, user) => kv.DeleteAsync(new() { Key = key }, user).ResponseAsync),
        "BatchGet" => ("read", (key, user) => kv.BatchGetAsync(new() { Keys = { key } }, user).ResponseAsync),
        "BatchPut" => ("write", (key, user) => kv.BatchPutAsync(new() { Puts = { new PutRequest { Key = key } } }, user).ResponseAsync),
        "BatchDelete" =>
            ("delete", (key, user) => kv.BatchDeleteAsync(new() { Deletes = { new DeleteRequest { Key = key } } }, user).ResponseAsync),
        "Count" => ("read", (key, user) => kv.CountAsync(new() { Bucket = key.Bucket, Prefix = key.Name }, user).ResponseAsync),
        "Scan" => ("read", (key, user) => kv.ScanAsync(new() { Bucket = key.Bucket, Prefix = key.Name }, user).ResponseAsync),
        "Watch" => ("read", (key, user) => kv.Watch(new() { Bucket = key.Bucket, Prefix = key.Name }, user).ResponseStream.MoveNext()),
        "NextIds" => ("ids", (_, user) => kv.NextIdsAsync(new(), user).ResponseAsync),
        _ => throw new ArgumentException($"Add the permission of {method} to this test."),
    };
}
