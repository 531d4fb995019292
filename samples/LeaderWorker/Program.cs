// A periodic job that runs in one of several processes. Another process takes over when that one stops, dies or hangs.
using AkkaKv.Api.Buckets;
using LeaderWorker;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAkkaKvClient(builder.Configuration);
builder.Services.AddAkkaKvBucket<Report>(Report.Bucket);
builder.Services.Configure<WorkerOptions>(builder.Configuration.GetSection("Worker"));
builder.Services.AddHostedService<ReportWorker>();

var app = builder.Build();
app.MapGet("/report", async (IBucket<Report> reports, CancellationToken aborted) =>
    await reports.GetAsync(Report.Key, aborted) is { } report ? Results.Ok(report) : Results.NotFound());
await app.RunAsync();
