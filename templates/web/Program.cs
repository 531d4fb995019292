// Start a local cluster with "akkakv-server", and this program with "dotnet run". Then:
//   curl -X PUT http://localhost:5000/carts/alice/milk
//   curl http://localhost:5000/carts/alice
using AkkaKv.Api.Buckets;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkkaKvBucket("carts", new BucketOptions<Cart>
{
    // Two requests may change a cart at the same time. AkkaKv keeps both versions, and this merges them.
    Resolver = ConflictResolver.Merge<Cart>((one, other) => one.With(other.Items)),
});
builder.Services.AddHealthChecks().AddAkkaKv("carts");

var app = builder.Build();
app.MapHealthChecks("/healthz");

app.MapGet("/carts/{owner}", async (string owner, IBucket<Cart> carts, CancellationToken cancellationToken) =>
    await carts.GetAsync(owner, cancellationToken) is { } cart ? Results.Ok(cart) : Results.NotFound());

app.MapPut("/carts/{owner}/{item}", (string owner, string item, IBucket<Cart> carts, CancellationToken cancellationToken) =>
    carts.UpdateAsync(owner, cart => (cart ?? new Cart([])).With(item), cancellationToken));

app.Run();

internal sealed record Cart(string[] Items)
{
    public Cart With(params string[] items) => new([.. Items.Union(items)]);
}
