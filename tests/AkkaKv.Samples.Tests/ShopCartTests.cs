using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using Microsoft.Extensions.DependencyInjection;
using ShopCart;
using Quantities = System.Collections.Generic.Dictionary<string, int>;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class ShopCartTests(SharedCluster cluster)
{
    [Fact]
    public async Task A_removed_item_does_not_come_back_from_a_concurrent_version()
    {
        await using var shop = cluster.Host<Cart>();
        using HttpClient laptop = shop.CreateClient();
        var carts = shop.Services.GetRequiredService<IBucket<Cart>>();
        await laptop.PostAsync("/carts/ada/milk", null).ReadAsync<Quantities>();
        await laptop.PostAsync("/carts/ada/tea?quantity=5", null).ReadAsync<Quantities>();

        // The phone's request reads before the laptop's removals, and writes after them.
        Entry<Cart> phone = await carts.GetEntryAsync("ada");
        await laptop.DeleteAsync("/carts/ada/milk").ReadAsync<Quantities>();
        await laptop.DeleteAsync("/carts/ada/tea").ReadAsync<Quantities>();
        await carts.PutAsync(phone, phone.Value!.Add(new Addition(Guid.NewGuid(), "tea", 2)));

        (await carts.GetEntryAsync("ada")).Siblings.Count.ShouldBe(2);
        (await laptop.GetStringAsync("/carts/ada")).ShouldBe("""{"tea":2}""");
        (await laptop.PostAsync("/carts/ada/milk", null).ReadAsync<Quantities>()).ShouldBe(new Quantities { ["milk"] = 1, ["tea"] = 2 });
        (await carts.GetEntryAsync("ada")).Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Concurrent_additions_each_count_once()
    {
        await using var shop = cluster.Host<Cart>();
        using HttpClient http = shop.CreateClient();

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => http.PostAsync("/carts/bob/eggs", null).ReadAsync<Quantities>()));

        (await http.GetStringAsync("/carts/bob")).ShouldBe("""{"eggs":20}""");
    }

    [Fact]
    public async Task Invalid_requests_and_an_unreachable_cluster_have_their_own_status()
    {
        await using var shop = new SampleHost<Cart>(
            ("ConnectionStrings:kv", $"http://127.0.0.1:{FreePorts.Take(1)[0]}"),
            ("kv:Client:AttemptsMax", "1"),
            ("Logging:LogLevel:Default", "None"));
        await using var connected = cluster.Host<Cart>(("Logging:LogLevel:Default", "None"));
        using HttpClient http = shop.CreateClient();

        (await http.PostAsync("/carts/eve/tea?quantity=0", null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        string tooLong = new('e', new KvLimits().KeyBytesMax + 1);
        (await connected.CreateClient().PostAsync($"/carts/{tooLong}/tea", null)).StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await http.GetAsync("/carts/eve")).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }
}
