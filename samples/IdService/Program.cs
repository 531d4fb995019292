// Unique ids for programs in any language. Each process leases a worker number, and then makes ids without asking the cluster.
using IdService;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkkaKvIds();

var app = builder.Build();
app.MapPost("/ids", IdEndpoints.NextAsync);
app.MapGet("/ids/{id:long:min(0)}", IdEndpoints.DecodeAsync);
await app.RunAsync();
