// Three nodes and four samples, with Aspire's dashboard. Stop a node or the leading worker there, and the rest continues.
var builder = DistributedApplication.CreateBuilder(args);

// WithServer runs the server of this checkout. Leave it out to run the released one.
var kv = builder.AddAkkaKv("kv")
    .WithServer(Path.Combine(AppContext.BaseDirectory, "AkkaKv.Server.dll"))
    .WithDataDirectory(builder.Configuration["Data"])
    .WithRedisEndpoints();

builder.AddProject<Projects.ShopCart>("shop").WithHttpEndpoint(5010).WithHttpHealthCheck("/health").WithReference(kv).WaitFor(kv);

// These know nothing of Aspire, and read the client's default connection string.
builder.AddProject<Projects.Sessions>("web").WithHttpEndpoint(5020).WithReplicas(3).WithReference(kv, "AkkaKv").WaitFor(kv);
builder.AddProject<Projects.LeaderWorker>("worker").WithHttpEndpoint(5030).WithReplicas(2).WithReference(kv, "AkkaKv").WaitFor(kv);
builder.AddProject<Projects.IdService>("ids").WithHttpEndpoint(5040).WithReference(kv, "AkkaKv").WaitFor(kv);

await builder.Build().RunAsync();
