using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Persistence.Tests;

/// <summary>A web program with one real node.</summary>
public sealed class NodeProgram : IAsyncLifetime
{
    private readonly TempDirectory _data = new();
    private WebApplication _app = null!;

    public IAkkaKvClient Embedded => _app.Services.GetRequiredService<IAkkaKvClient>();

    public AkkaKvClient Http { get; private set; } = null!;

    public static WebApplication Build(string directory, int port, Action<AkkaConfigurationBuilder> configure, params (string Name, string Value)[] settings)
    {
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        builder.Services.AddAkkaKv().AddAkka("program", akka =>
        {
            configure(akka.AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend));
            akka.WithAkkaKv(node =>
            {
                (node.NodeName, node.DataDirectory, node.Endpoint) = ("node-1", directory, $"127.0.0.1:{port}");
                (node.N, node.R, node.W, node.Partitions, node.Bootstrap) = (1, 1, 1, 8, true);
                Array.ForEach(settings, setting => node.Settings[setting.Name] = setting.Value);
            });
        });
        return builder.Build();
    }

    public async ValueTask InitializeAsync()
    {
        _app = Build(_data.Path, FreePorts.TakeRow(1), _ => { });
        _app.MapAkkaKv();
        await _app.StartAsync();
        await AkkaKvExtension.Of(_app.Services.GetRequiredService<ActorSystem>()).Started;
        Http = AkkaKvClient.Connect(new Uri(_app.Urls.Single()));
    }

    public async ValueTask DisposeAsync()
    {
        Http?.Dispose();
        await _app.StopAsync();
        await _app.DisposeAsync();
        _data.Dispose();
    }
}
