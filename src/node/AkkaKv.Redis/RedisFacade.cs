using System.Net;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Listeners.Connections;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Scripting;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Redis;

/// <summary>Serves Redis and memcached clients on ports of the node's web server, within the same limits as HTTP.</summary>
/// <param name="clusterEndpoint">Where clients of Redis Cluster reach this node; null to appear as a single Redis.</param>
internal sealed class RedisFacade(DnsEndPoint? clusterEndpoint = null)
{
    private volatile RedisNode? _node;

    /// <summary>The longest run of a script.</summary>
    public TimeSpan ScriptTimeout { get; init; } = new ScriptOptions().Timeout;

    /// <summary>The version of Redis in HELLO and INFO.</summary>
    public string Version { get; init; } = RedisNode.DefaultVersion;

    /// <summary>Null for a node that Sentinels must not name.</summary>
    public SentinelOptions? Sentinel { get; init; }

    /// <summary>Begins to serve clients, and the calls of other nodes.</summary>
    /// <param name="services">The services of the application that <c>HttpFacade.Build</c> made.</param>
    internal void Open(IAkkaKvNode node, IFacadeHost peers, IServiceProvider services, TimeProvider clock)
    {
        ScriptOptions scripts = new ScriptOptions { Timeout = ScriptTimeout }.Within(node.Limits.ResponseBytesInFlightMax);
        _node = new RedisNode(node, peers, services.GetRequiredService<RequestGate>(), clock, clusterEndpoint, scripts)
        {
            Stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping,
            Log = services.GetRequiredService<ILogger<RedisFacade>>(),
            Sentinel = Sentinel,
            Version = Version,
        };
        _node.StartReviewingLogins();
        _node.Commands.Serve(new ForwardedPrograms(_node).RunAsync);
        _node.Commands.ServeKeyScripts(new KeyScriptHost(_node).Run);
        peers.Facade = _node.Peers;
    }

    /// <summary>The first step of a stop: Sentinels name another master, and the clients that listen to them get time to move.</summary>
    public Task MoveClientsAsync(CancellationToken cancellationToken) =>
        _node?.Announcer.MoveClientsAsync(cancellationToken).WaitAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Tells the other nodes to direct no clients and no calls to this one, before it stops.</summary>
    public Task HandOverAsync() => _node?.Peers.AnnounceStopAsync() ?? Task.CompletedTask;

    /// <summary>Serves the connection of a Redis client until it ends. See docs/using/redis.md.</summary>
    public Task ServeAsync(ConnectionContext connection) => ServeAsync(connection, ClientProtocol.Redis);

    /// <summary>Serves the connection of a memcached client until it ends. See docs/using/redis.md.</summary>
    public Task ServeMemcachedAsync(ConnectionContext connection) => ServeAsync(connection, ClientProtocol.Memcached);

    private async Task ServeAsync(ConnectionContext connection, ClientProtocol protocol)
    {
        OpenConnection place = connection.Features.GetRequiredFeature<OpenConnection>();
        CancellationToken closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        if (_node is null && !place.IsReserved && protocol == ClientProtocol.Redis
            && !await new LoadingConnection(connection.Transport, () => _node is not null).RefuseUntilOpenAsync(closing))
            return;
        if (_node is not { } node || place.IsReserved)
        {
            string refusal = place.IsReserved ? "ERR max number of clients reached" : protocol.Starting;
            await connection.Transport.Output.WriteAsync(protocol.ErrorOf(Reply.Error(refusal), null).Bytes, CancellationToken.None);
            return;
        }

        using var client = new RedisClient(node.Counts.AddConnection(), node, connection, protocol.Name);
        IRequestParser parser = protocol.ParserOf(node.RequestBytesMax);
        node.Clients[client.Id] = client;
        try
        {
            if (client.Login.IsRequired && connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate)
            {
                // Verifying it takes long, and this may be an event loop.
                await Task.Yield();
                client.Login.Present(certificate);
            }

            await node.AwaitFoundingAsync();
            await new RedisConnection(client, parser, protocol.DispatcherOf(client), connection.Transport.Input, place)
                .RunAsync(node.Stopping);
        }
        catch (RedisException fatal)
        {
            client.Output.WhileWaiting = null;
            await client.Output.WriteAsync(protocol.ErrorOf(fatal.Reply, parser));
        }
        catch (Exception closed) when (closed is IOException or OperationCanceledException)
        {
            // The client has left, or was disconnected.
        }
        finally
        {
            node.Clients.TryRemove(client.Id, out _);
            // Ending the subscriptions may wait for a publisher, so leave the thread that polls all sockets.
            await client.Output.CompleteAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }
}
