using System.Threading.Channels;
using AkkaKv.Cluster.Tests.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Two SignalR servers with Microsoft's Redis backplane, each on another node.</summary>
internal static class SignalRBackplane
{
    /// <summary>One server reaches a browser of the other: by broadcast, by group, by connection, and with a result.</summary>
    public static async Task CheckAsync(int senderPort, int receiverPort)
    {
        await using WebApplication sender = await StartAsync(senderPort), receiver = await StartAsync(receiverPort);

        await using HubConnection remote = await ConnectAsync(receiver);
        var messages = Channel.CreateUnbounded<string>();
        remote.On<string>("say", text => messages.Writer.TryWrite(text));
        remote.On<int, int>("double", static number => 2 * number);
        IHubContext<ChatHub> hub = sender.Services.GetRequiredService<IHubContext<ChatHub>>();
        using var limit = new CancellationTokenSource(Wait.Long);
        string id = remote.ConnectionId!;

        await ExpectAsync(hub.Clients.All, "all");
        await hub.Groups.AddToGroupAsync(id, "room", limit.Token);
        await ExpectAsync(hub.Clients.Group("room"), "group");
        await hub.Groups.RemoveFromGroupAsync(id, "room", limit.Token);
        await hub.Clients.Group("room").SendAsync("say", "after leaving");
        await ExpectAsync(hub.Clients.Client(id), "one");
        (await hub.Clients.Client(id).InvokeAsync<int>("double", 21, limit.Token)).ShouldBe(42);

        async Task ExpectAsync(IClientProxy clients, string text)
        {
            await clients.SendAsync("say", text);
            (await messages.Reader.ReadAsync(limit.Token)).ShouldBe(text);
        }
    }

    private static async Task<WebApplication> StartAsync(int port)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddSignalR().AddStackExchangeRedis($"127.0.0.1:{port},connectTimeout=30000,syncTimeout=30000");
        WebApplication app = builder.Build();
        app.MapHub<ChatHub>("/chat");
        await app.StartAsync();
        return app;
    }

    private static async Task<HubConnection> ConnectAsync(WebApplication server)
    {
        HubConnection connection = new HubConnectionBuilder()
            .WithUrl(
                "http://localhost/chat",
                HttpTransportType.LongPolling,
                http => http.HttpMessageHandlerFactory = _ => server.GetTestServer().CreateHandler())
            .Build();
        await connection.StartAsync();
        await connection.InvokeAsync(nameof(ChatHub.SubscribedAsync));
        return connection;
    }

    private sealed class ChatHub : Hub
    {
        // A hub runs no method before it has subscribed for the connection.
        public Task SubscribedAsync() => Task.CompletedTask;
    }
}
