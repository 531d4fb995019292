using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Structures;
using AkkaKv.Server.Tests.Backups;
using static AkkaKv.Server.Tests.Features.StoreModel;

namespace AkkaKv.Server.Tests.Features;

/// <summary>Writes of each kind, and the settings of their buckets. Few names, so that the writes meet.</summary>
internal sealed class WriteSteps(FeatureWorld world)
{
    private static readonly string[] Names = ["a", "b", "c"];
    private static readonly string[] UserNames = ["a", "b", "user/{ann}", "{ann}/mail", "{ann}/phone"];

    private int Hour => world.Hour;

    public Task AnyAsync() => world.Pick<Func<Task>>(
        () => TypedAsync(Orders, world.Pick(Names)), () => TypedAsync(Users, world.Pick(UserNames)), TransactAsync, CartAsync, CommandAsync, CommandAsync)();

    public async Task EmptyAsync()
    {
        string bucket = world.Pick<string>(Buckets);
        world.Say($"empty {bucket}");
        (await world.Client.Buckets.EmptyAsync(bucket)).Error.ShouldBeNull();
        world.Model = world.Model.Without((place, _) => place.Bucket == bucket);
    }

    public Task ChangeHistoryAsync() => SetOrdersAsync(world.Model.Settings with { HasHistory = !world.Model.Settings.HasHistory });

    public Task ChangeLifetimeAsync() => SetOrdersAsync(world.Model.Settings with { HasLifetime = !world.Model.Settings.HasLifetime });

    // With several nodes no count tells when the evictions have ended.
    public Task ResizeCacheAsync()
    {
        CacheSize size = world.Pick(CacheSize.None, CacheSize.Roomy, world.Nodes == 1 ? CacheSize.Tiny : CacheSize.Roomy);
        string bytes = size switch { CacheSize.None => "none", CacheSize.Roomy => $"{world.RoomyBytes}B", _ => "1B" };
        return SetAsync(world.Model.Settings with { Cache = size }, Cache, "--evict-above", bytes);
    }

    /// <summary>More short-lived keys pass through the cache than it can hold at once, so it must drop the dead ones.</summary>
    public async Task ChurnAsync()
    {
        world.Say("three hours of short-lived keys");
        for (int round = 0; round < 3; round++)
        {
            await SendAsync([.. Enumerable.Range(0, 12).Select(key => $"set short-{Hour}-{key} {new string('s', 4000)} ex 1800")]);
            await world.PassHourAsync();
        }
    }

    private Task SetOrdersAsync(ModelSettings settings) => SetAsync(
        settings, [Orders, "--replace", "--history", settings.HasHistory ? "7d" : "none", .. settings.HasLifetime ? new[] { "--ttl=30m" } : []]);

    private async Task SetAsync(ModelSettings settings, params string[] arguments)
    {
        world.Say($"bucket set {string.Join(' ', arguments)}");
        await world.RunAsync(["bucket", "set", .. arguments]);
        world.Model = world.Model with { Settings = settings };
    }

    private async Task TypedAsync(string name, string key)
    {
        (IBucket<string> bucket, string mark, var place) = (world.Client.Bucket<string>(name), world.NextMark(), new Place(name, key));
        int? byDefault = name == Orders && world.Model.Settings.HasLifetime ? Hour : null;
        Held? old = world.Model.Keys.GetValueOrDefault(place);
        (string Verb, Func<ValueTask> Write, Held? After) step = world.Random.Next(5) switch
        {
            0 => ("delete", () => bucket.DeleteAsync(key), null),
            1 => ("put with a lifetime", () => bucket.PutAsync(key, mark, FeatureWorld.Lifetime), new Held(mark, Hour)),
            2 => ("update", async () => await bucket.UpdateAsync(key, text => text + mark), Held.Of(old?.Marks + mark, old?.LastHour ?? byDefault)),
            _ => ("put", () => bucket.PutAsync(key, mark), new Held(mark, byDefault)),
        };
        world.Say($"{step.Verb} {place} {mark}");
        await step.Write();
        world.Model = world.Model.With(place, step.After);
    }

    private async Task TransactAsync()
    {
        (IAkkaKvClient client, string mark, string put) = (world.Client, world.NextMark(), world.Pick(UserNames));
        string deleted = world.Pick<string>([.. UserNames.Except([put])]);
        IBucket<string> users = client.Bucket<string>(Users);
        world.Say($"in one transaction, put {put} {mark} and delete {deleted}");
        await client.TransactAsync(transaction =>
        {
            transaction.Put(users, put, mark);
            transaction.Delete(users, deleted);
            return Task.CompletedTask;
        });
        world.Model = world.Model.With(new(Users, put), new Held(mark)).With(new(Users, deleted), null);
    }

    private async Task CartAsync()
    {
        (string mark, string kind) = (world.NextMark(), world.Pick("siblings", "set", "large"));
        (var place, EntryKey key) = (new Place(Carts, kind), EntryKey.FromText(Carts, kind));
        if (world.Draws(20))
        {
            world.Say($"delete {place}");
            (await world.Client.DeleteAsync(key, (await world.Client.GetAsync(key)).Value.Context)).Error.ShouldBeNull();
            world.Model = world.Model.With(place, null);
            return;
        }

        world.Say($"write {place} {mark}");
        KvResult<WriteReceipt> written = await (kind switch
        {
            "siblings" => world.Client.PutAsync(key, new PutRequest(Encoding.ASCII.GetBytes(mark))),
            "set" => world.Client.PutAsync(key, new Update().Include("/items", mark).ToPut()),
            _ => world.Client.ReplaceAsync(key, new PutRequest(Encoding.ASCII.GetBytes(new string('x', 80_000) + mark))),
        });
        written.Error.ShouldBeNull();
        world.Model = world.Model.With(place, Held.Of((kind == "large" ? "" : world.Model.Keys.GetValueOrDefault(place)?.Marks) + mark));
    }

    private async Task CommandAsync()
    {
        (StoreModel model, string mark) = (world.Model, world.NextMark());
        (Place one, Place list) = (new(Cache, world.Pick(Names)), new(Cache, "list"));
        Place other = one with { Key = world.Pick<string>([.. Names.Except([one.Key])]) };
        Held? old = model.Keys.GetValueOrDefault(one);
        (string command, world.Model) = world.Random.Next(8) switch
        {
            0 => ($"del {one.Key}", model.With(one, null)),
            1 => ($"set {one.Key} {mark} ex 1800", model.With(one, new Held(mark, Hour))),
            2 => ($"mset {one.Key} {mark} {other.Key} {mark}", model.With(one, new Held(mark)).With(other, new Held(mark))),
            3 => ($"rpush list {mark}", model.With(list, (model.Keys.GetValueOrDefault(list) ?? new Held("")).With(mark))),
            4 when old is not null => ($"rename {one.Key} {other.Key}", model.With(one, null).With(other, old)),
            5 when old is not null => ($"expire {one.Key} 1800", model.With(one, old with { LastHour = Hour })),
            6 when old is not null => ($"persist {one.Key}", model.With(one, old with { LastHour = null })),
            _ => ($"set {one.Key} {mark}", model.With(one, new Held(mark))),
        };
        world.Say(command);
        await SendAsync(command);
    }

    private async Task SendAsync(params string[] commands)
    {
        string[] framed = [.. commands.Select(command => LocalCluster.CommandOf(command.Split(' ')))];
        (await world.Cluster.RedisAtAsync(world.Random.Next(world.Nodes), framed)).ShouldNotContain("-");
    }
}
