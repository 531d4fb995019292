using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.AspNetCore;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests;

/// <summary>A journal on a real node with logins.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GrantTests : IAsyncLifetime
{
    private const string Password = "correct-horse-battery";

    private readonly TempDirectory _data = new();
    private WebApplication _app = null!;

    [Fact]
    public async Task A_missing_permission_is_named_at_the_start()
    {
        foreach ((string granted, string missing) in new[] { ("write", "read"), ("read", "write"), ("read,write", "delete") })
        {
            using AkkaKvClient client = await ConnectAsync(granted);
            var warnings = new Warnings();
            using IHost host = new HostBuilder().ConfigureServices(services => services.AddAkka(
                "program", akka => warnings.Listen(akka).AddSetup(new AkkaKvPersistenceSetup(_ => client)).WithAkkaKvPersistence())).Build();

            await host.StartAsync();

            await Wait.UntilAsync($"{missing} is named", () => warnings.With($"lacks the permission {missing},").Length == 1);
            await host.StopAsync();
        }

        using AkkaKvClient full = await ConnectAsync("read,write,delete");
        (await new BucketAccess(full, Bucket, TimeProvider.System).FindMissingAsync(default)).ShouldBeNull();
        (await full.AllKeysAsync(new KeyQuery(Bucket)).CountAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task A_user_who_may_read_and_write_migrates_deletes_replaces_snapshots_and_erases()
    {
        using AkkaKvClient client = await ConnectAsync("read,write");
        using var rig = new JournalRig();
        var bucket = new JournalBucket(client, Bucket, TimeProvider.System, _ => { });
        (var old, var snapshots, JournalStore journal) = (new Storage.FirstLayoutWriter(bucket, SmallFirst), new SnapshotStorage(bucket), rig.Open(client, Untimed));
        await FillAsync(old, "secret", 12);
        await old.DeleteAsync("events/secret", 10);

        await FillAsync(journal, "secret", 2, new string('x', 600_000));
        await SettleAsync(journal);
        await journal.DeleteAsync("events/secret", 13);
        await snapshots.SaveAsync("secret", 14, 0, PayloadOf("first"), default);
        await snapshots.SaveAsync("secret", 14, 0, PayloadOf("second"), default);
        (await ReadAsync(journal, "events/secret")).Length.ShouldBe(1);
        await EraseAsync(journal, "secret");

        string keys = string.Join(' ', await client.AllKeysAsync(new KeyQuery(Bucket)).Select(key => System.Text.Encoding.ASCII.GetString(key.Name.Span)).ToArrayAsync());
        keys.ShouldContain("index");
        keys.ShouldNotContain("secret");
        keys.ShouldNotContain("parts/");
    }

    public async ValueTask InitializeAsync()
    {
        _app = NodeProgram.Build(_data.Path, FreePorts.TakeRow(1), _ => { }, ("Security:Authentication", "true"), ("Security:AdminPassword", Password));
        _app.MapAkkaKv();
        await _app.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
        _data.Dispose();
    }

    private async Task<AkkaKvClient> ConnectAsync(string permissions)
    {
        string name = permissions.Replace(',', '-');
        using AkkaKvClient admin = Login("admin");
        var role = new AccessChange(AccessAction.SetRole, name) { Grants = [$"{permissions}@{Bucket}"] };
        await Wait.UntilAsync("the role is set", async () => (await admin.Access.ChangeAsync(role)).Error is null);
        (await admin.Access.ChangeAsync(new AccessChange(AccessAction.SetUser, name) { Roles = [name], Password = Password })).Error.ShouldBeNull();
        return Login(name);
    }

    private AkkaKvClient Login(string user)
    {
        var client = AkkaKvClient.Connect(new Uri(_app.Urls.Single()));
        client.UseCredentials(Credentials.FromPassword(user, Password));
        return client;
    }
}
