using AkkaKv.Api;
using AkkaKv.Api.Buckets;

namespace Orders;

public sealed record Stock(int Available, int Reserved);

public sealed record Order(string Item, int Units);

/// <summary>The stock of each item, and the reservation of each order. No unit is reserved twice.</summary>
public sealed class Warehouse(IAkkaKvClient client)
{
    private static readonly Stock None = new(0, 0);

    private readonly IBucket<Stock> _stock = client.Bucket<Stock>("strong:stock");
    private readonly IBucket<Order> _reservations = client.Bucket<Order>("strong:reservations");
    private int _attempts;

    /// <summary>How often the function of a reservation has run in this process.</summary>
    public int Attempts => _attempts;

    public async Task<Stock> GetAsync(string item) => await _stock.GetAsync(item) ?? None;

    public Task<Stock> DeliverAsync(string item, int units) => client.TransactAsync(transaction =>
        transaction.UpdateAsync(_stock, item, stock => new Stock(checked((stock?.Available ?? 0) + units), stock?.Reserved ?? 0)));

    /// <returns>The order that has this id, which may be an earlier one; null if too few units are left.</returns>
    public Task<Order?> ReserveAsync(string id, Order order) => client.TransactAsync(async transaction =>
    {
        Interlocked.Increment(ref _attempts);
        if (await transaction.GetAsync(_reservations, id) is { } earlier)
            return earlier;
        Stock stock = await transaction.GetAsync(_stock, order.Item) ?? None;
        if (stock.Available < order.Units)
            return null;
        transaction.Put(_stock, order.Item, new Stock(stock.Available - order.Units, stock.Reserved + order.Units));
        transaction.Put(_reservations, id, order);
        return order;
    });
}
