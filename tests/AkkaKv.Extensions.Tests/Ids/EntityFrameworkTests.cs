using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.EntityFrameworkCore;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Extensions.Tests.Ids;

[Collection(nameof(ClusterFixture))]
public sealed class EntityFrameworkTests(ClusterFixture cluster)
{
    [Fact]
    public async Task Two_applications_give_their_rows_different_keys_before_they_save()
    {
        await using var database = new SqliteConnection("Data Source=:memory:");
        await database.OpenAsync();
        foreach ((IAkkaKvClient client, int first) in new[] { (cluster.Client, 1_000), (cluster.Embedded, 1_100) })
        {
            await using ServiceProvider services = new ServiceCollection().AddSingleton(client)
                .AddAkkaKvIds(ids => ids.RetryTime = Wait.Long)
                .AddDbContext<Shop>(options => options.UseSqlite(database)).BuildServiceProvider();
            Shop shop = services.GetRequiredService<Shop>();
            await shop.Database.EnsureCreatedAsync();
            Order[] orders = [new() { Items = { new Item() } }, new(), new() { Id = first, Number = -1 }];
            shop.Add(orders[0]);
            await shop.AddRangeAsync(orders[1], orders[2]);
            orders.Select(order => order.Number).ShouldBe([first, first + 1, -1]);
            orders[0].Id.ShouldBeInRange(1L << 40, orders[1].Id - 1);
            orders[2].Id.ShouldBe(first);
            (await shop.SaveChangesAsync()).ShouldBe(4);

            orders[0].Items.Add(new Item());
            await shop.SaveChangesAsync();
            long id = orders[0].Id;
            (await shop.Set<Item>().Where(item => item.OrderId == id).Select(item => item.Id).ToListAsync())
                .ShouldBe([first - 999, first - 998], ignoreOrder: true);
        }
    }

    [Fact]
    public void A_missing_registration_is_named()
    {
        using var shop = new Shop(new DbContextOptionsBuilder<Shop>().UseSqlite("Data Source=:memory:").Options);
        Should.Throw<InvalidOperationException>(() => shop.Add(new Order())).Message.ShouldContain("Call AddAkkaKvIds");
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<Order>().Property(order => order.Id).UseAkkaKvIds();
            modelBuilder.Entity<Order>().Property(order => order.Number).UseAkkaKvHiLo("order-numbers", startsAt: 1_000);
            modelBuilder.Entity<Item>().Property(item => item.Id).UseAkkaKvHiLo("items");
        }
    }

    private sealed class Order
    {
        public long Id { get; set; }

        public int Number { get; set; }

        public List<Item> Items { get; } = [];
    }

    private sealed class Item
    {
        public int Id { get; set; }

        public long OrderId { get; set; }
    }
}
