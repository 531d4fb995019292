using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.AspNetCore.Tests.Access;

/// <summary>A program with MapAkkaKv, whose middleware refuses or fails at the stage that a header names.</summary>
public sealed class ProgramSpanTests
{
    private const string Stage = "Test-Stage";
    private const string OfKeys = "/akkakv/kv/{**entry}";

    [Theory]
    [InlineData("none", "/akkakv/kv/b/ann?r=1", OfKeys)]
    [InlineData("after routing", "/akkakv/kv/b/ann?r=1", OfKeys)]
    [InlineData("before routing", "/akkakv/kv/b/ann?r=1", OfKeys)]
    [InlineData("before routing", "/base/akkakv/kv/b/ann", OfKeys)]
    [InlineData("before routing", "/akkakv/keys/b?prefix=ann", "/akkakv/keys/{bucket}")]
    [InlineData("exception", "/akkakv/kv/b/ann", OfKeys)]
    [InlineData("before routing", "/shop/7?page=2", "/shop/7?page=2")]
    [InlineData("none", "/shop/7?page=2", "/shop/7?page=2")]
    public async Task The_span_of_the_web_server_names_no_key_wherever_the_request_ends(string stage, string url, string exported)
    {
        var ended = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using TestServer program = await TestServer.StartProgramAsync(Map);
        ActivitySource own = program.Services.GetRequiredService<ActivitySource>();
        using var exporter = new ActivityListener
        {
            ShouldListenTo = source => source == own,
            Sample = static (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span => ended.SetResult($"{span.GetTagItem("url.path")}{span.GetTagItem("url.query")}"),
        };
        ActivitySource.AddActivityListener(exporter);

        await program.GetAsync(url, (Stage, stage));

        (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)).ShouldBe(exported);
    }

    private static void Map(WebApplication app)
    {
        // As OpenTelemetry's instrumentation does.
        app.Use(static (context, next) =>
        {
            context.Features.GetRequiredFeature<IHttpActivityFeature>().Activity
                .SetTag("url.path", $"{context.Request.Path}").SetTag("url.query", $"{context.Request.QueryString}");
            return next(context);
        });
        app.UseExceptionHandler("/shop/error");
        RefuseAt("before routing");
        app.UsePathBase("/base");
        app.UseRouting();
        RefuseAt("after routing");
        app.Use(static (context, next) => context.Request.Headers[Stage] == "exception" && !context.Request.Path.StartsWithSegments("/shop", StringComparison.Ordinal)
            ? throw new InvalidOperationException("The middleware has failed.")
            : next(context));
        app.MapAkkaKv("/akkakv");
        app.MapGet("/shop/{item}", static () => "item");

        void RefuseAt(string stage) =>
            app.Use((context, next) => context.Request.Headers[Stage] == stage ? Results.Unauthorized().ExecuteAsync(context) : next(context));
    }
}
