using System.Diagnostics.Metrics;
using System.Text;
using AkkaKv.Server.Metrics;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Server.Tests.Metrics;

/// <summary>The text for Prometheus, without a web server and without empty lists of labels.</summary>
internal static class Scrape
{
    public static Exposition Open(Meter meter) => new(meter, new ServiceCollection().BuildServiceProvider());

    public static async Task<string> TextAsync(Exposition exposition) =>
        Encoding.UTF8.GetString((await exposition.WriteAsync("text/plain")).Body.Span).Replace("{} ", " ", StringComparison.Ordinal);

    public static async Task<string> TextAsync(Meter meter)
    {
        using Exposition exposition = Open(meter);
        return await TextAsync(exposition);
    }
}
