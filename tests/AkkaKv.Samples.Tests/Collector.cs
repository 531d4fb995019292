using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Samples.Tests;

/// <summary>An OpenTelemetry collector that waits for texts in what it is sent.</summary>
internal sealed class Collector : IAsyncDisposable
{
    private readonly Dictionary<(string Path, string Text), TaskCompletionSource> _expected = [];
    private readonly WebApplication _app;

    private Collector(WebApplication app) => _app = app;

    public string Url => _app.Urls.Single();

    public static Task<Collector> StartAsync(params (string Path, string Text)[] expected) => StartAsync(HttpProtocols.Http1, expected);

    /// <summary>With HTTP/2 it takes gRPC.</summary>
    public static async Task<Collector> StartAsync(HttpProtocols protocol, params (string Path, string Text)[] expected)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocol));
        WebApplication app = builder.Build();
        var collector = new Collector(app);
        foreach ((string Path, string Text) each in expected)
            collector._expected.Add(each, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        app.Run(collector.TakeAsync);
        await app.StartAsync();
        return collector;
    }

    /// <summary>Completes when a body sent to the path has contained the text.</summary>
    public Task Received(string path, string text) => _expected[(path, text)].Task;

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task TakeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        string text = Encoding.Latin1.GetString(body.ToArray());
        foreach (((string path, string part), TaskCompletionSource source) in _expected)
        {
            if (context.Request.Path == path && text.Contains(part, StringComparison.Ordinal))
                source.TrySetResult();
        }
    }
}
