// The .NET part of bench/soak/whole_product.py: persistent actors, their projection, and the ids that a program makes itself.
// The script starts it, and checks its responses.
using System.Globalization;
using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Extensions.Ids;
using AkkaKv.Persistence;
using AkkaKv.Soak.Actors;

var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddSimpleConsole(console =>
    (console.SingleLine, console.UseUtcTimestamp, console.TimestampFormat) = (true, true, "yyyy-MM-ddTHH:mm:ss.fffZ "));
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkkaKvIds();
builder.Services.AddAkka("soak", akka => akka
    .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
    .AddHocon("akka.log-dead-letters = off", HoconAddMode.Prepend)
    .WithAkkaKvPersistence());
builder.Services.AddSingleton<FailureQueue>().AddSingleton<Accounts>().AddSingleton<Projection>();
builder.Services.AddHostedService(services => services.GetRequiredService<Projection>());

var app = builder.Build();
IStrongBucket sequences = app.Services.GetRequiredService<IAkkaKvClient>().StrongBucket("strong:sequences");
var generators = new Dictionary<string, IIdGenerator>(StringComparer.Ordinal)
{
    ["leased"] = app.Services.GetRequiredService<IIdGenerator>(),
    ["hilo"] = BlockIdGenerator.FromSequence(sequences, "soak"),
};

app.MapGet("/ready", () => new { Ready = true });
app.MapGet("/failures", (FailureQueue failures) => failures.TakeAll());
app.MapPost("/accounts/{name}/{amount:int}", (string name, int amount, Accounts all) => RespondAsync(all.BookAsync(name, amount)));
app.MapGet("/accounts/{name}", (string name, Accounts all) => RespondAsync(all.RecoverAsync(name)));
app.MapGet("/totals", (Projection projection, CancellationToken aborted) => RespondAsync(projection.ReadAsync(aborted)));
app.MapGet("/ids/{scheme}", (string scheme, int count) => RespondAsync(TakeIdsAsync(generators[scheme], count)));
await app.RunAsync();

static async Task<object> TakeIdsAsync(IIdGenerator generator, int count)
{
    var ids = new List<string>();
    while (ids.Count < count)
        ids.Add((await generator.NextAsync()).ToString(CultureInfo.InvariantCulture));
    return new { Ids = ids };
}

// Any other exception gives the status 500, which the script takes for a wrong reply.
static async Task<IResult> RespondAsync<T>(Task<T> work)
{
    try
    {
        return Results.Ok(await work);
    }
    catch (Exception failure) when (failure is AkkaKvException or AskTimeoutException or TimeoutException)
    {
        return Results.Json(new { Outcome = "indeterminate", Detail = failure.Message }, statusCode: 503);
    }
}
