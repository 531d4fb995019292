// A cart that several devices change at once, without locks. The store keeps concurrent versions, and Cart.Merge joins them.
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using OpenTelemetry;
using ShopCart;

var builder = WebApplication.CreateBuilder(args);
builder.AddAkkaKvClient("kv");
builder.Services.AddAkkaKvBucket("shop-carts", new BucketOptions<Cart>
{
    Serializer = ValueSerializer.Json(ShopJson.Default.Cart),
    Resolver = ConflictResolver.Merge<Cart>(Cart.Merge),
    TimeToLive = TimeSpan.FromDays(30),
});
builder.Services.AddProblemDetails();
if (builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
    builder.Services.AddOpenTelemetry().WithTracing(traces => traces.AddSource("Microsoft.AspNetCore")).UseOtlpExporter();

var app = builder.Build();
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    StatusCodeSelector = error => error switch
    {
        AkkaKvRequestException or BadHttpRequestException => StatusCodes.Status400BadRequest,
        AkkaKvUnavailableException => StatusCodes.Status503ServiceUnavailable,
        _ => StatusCodes.Status500InternalServerError,
    },
});
app.MapHealthChecks("/health");

app.MapGet("/carts/{id}", async (string id, IBucket<Cart> carts, CancellationToken aborted) =>
    (await carts.GetAsync(id, aborted) ?? Cart.Empty).Quantities());

app.MapPost("/carts/{id}/{product}", async (string id, string product, IBucket<Cart> carts, CancellationToken aborted, int quantity = 1) =>
{
    if (quantity is < 1 or > 99)
        return Results.Problem($"The quantity must be 1 to 99; found {quantity}.", statusCode: StatusCodes.Status400BadRequest);
    var addition = new Addition(Guid.NewGuid(), product, quantity);
    Cart cart = await carts.UpdateAsync(id, old => (old ?? Cart.Empty).Add(addition), aborted);
    return Results.Ok(cart.Quantities());
});

app.MapDelete("/carts/{id}/{product}", async (string id, string product, IBucket<Cart> carts, CancellationToken aborted) =>
    (await carts.UpdateAsync(id, old => (old ?? Cart.Empty).Remove(product), aborted)).Quantities());

await app.RunAsync();
