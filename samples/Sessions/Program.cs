// Web nodes that share sessions, so that a load balancer needs no affinity and a deployment ends no session.
using Microsoft.AspNetCore.DataProtection;
using Sessions;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkkaKvCache();
builder.Services.AddSession();

// The session's cookie is encrypted, so the nodes must share their keys too.
builder.Services.AddDataProtection().SetApplicationName("sessions-sample").PersistKeysToAkkaKv();

var app = builder.Build();
app.UseSession();
app.MapGet("/viewed", (HttpContext http, CancellationToken aborted) => new ViewedProducts(http.Session).ReadAsync(aborted));
app.MapPost("/viewed/{product}", (string product, HttpContext http, CancellationToken aborted) =>
    new ViewedProducts(http.Session).AddAsync(product, aborted));
await app.RunAsync();
