// An order service: stock in transactions, orders as persistent actors, and sales as a projection. Run any number of these processes.
using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Persistence;
using Orders;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkka("orders", akka => akka.WithAkkaKvPersistence(options =>
    options.Journal = journal => journal.AddWriteEventAdapter<Tagger>("tagger", [typeof(OrderPlaced)])));
builder.Services.AddSingleton<Warehouse>();
builder.Services.AddSingleton<SalesProjection>().AddHostedService(services => services.GetRequiredService<SalesProjection>());

var app = builder.Build();
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    // After a 503, a client may repeat every request but a delivery.
    StatusCodeSelector = failure =>
        failure is AkkaKvUnavailableException or AkkaKvIndeterminateException or AskTimeoutException ? 503 : 500,
    ExceptionHandler = _ => Task.CompletedTask,
});
app.MapPost("/stock/{item}/{units:int:min(1)}", (string item, int units, Warehouse warehouse) => warehouse.DeliverAsync(item, units));
app.MapGet("/stock/{item}", (string item, Warehouse warehouse) => warehouse.GetAsync(item));

// The reservation and the event are two steps. The client chooses the order's id, so a repetition completes what is missing.
app.MapPut("/orders/{id:maxlength(40)}", async (string id, Order order, Warehouse warehouse, ActorSystem system) =>
{
    if (order is not { Item.Length: > 0, Units: > 0 })
        return Results.BadRequest("An order needs an item, and one unit or more.");
    if (await warehouse.ReserveAsync(id, order) is not { } reserved)
        return Results.Conflict($"Fewer than {order.Units} units of {order.Item} are left.");
    return Results.Ok(await OrderActors.PlaceAsync(system, id, reserved));
});
app.MapGet("/sales/{item}", (string item, SalesProjection sales) => sales.GetAsync(item));
app.MapGet("/status", async (SalesProjection sales, Warehouse warehouse, CancellationToken aborted) =>
    new ProcessStatus(sales.IsLeader, (await sales.GetLagAsync(aborted)).TotalSeconds, warehouse.Attempts));
await app.RunAsync();
