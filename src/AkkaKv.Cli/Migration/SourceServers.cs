using System.Collections.Concurrent;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>The servers of a deployment of Redis that share one login.</summary>
/// <param name="given">The user's URL. Servers name each other by addresses, which their certificates often lack.</param>
internal sealed class SourceServers(ClientSecurityOptions security, Uri given, TimeProvider time, CancellationToken stop) : IDisposable
{
    // A server that hangs must not hide its successor for long.
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Uri, RespServer> _servers = new();

    public RespServer this[Uri url] => _servers.GetOrAdd(url, key => new($"Redis at {key.Authority}", () => ConnectReaderAsync(key)));

    /// <summary>The URL of a server that another one has named. An empty host means that of the other one.</summary>
    public static Uri UrlOf(Uri asked, string? host, string? port)
    {
        host = string.IsNullOrEmpty(host) ? asked.IdnHost : host;
        return Uri.CheckHostName(host) != UriHostNameType.Unknown && ushort.TryParse(port, out ushort number)
            ? new UriBuilder(asked.Scheme, host, number).Uri
            : throw new UsageException($"Redis at {asked.Authority} names the server '{host}:{port}', which is no address");
    }

    public Task<RespConnection> ConnectAsync(Uri url, CancellationToken until) =>
        RespConnection.OpenAsync(url, security, given.IdnHost, time, until);

    /// <summary>Sends a short question, which must succeed.</summary>
    public Task<RespValue> AskAsync(Uri url, params object[] command) => InTimeAsync(url, this[url].RequireAsync(0, command));

    /// <summary>Sends short questions about keys, which must succeed or be redirected.</summary>
    public async Task<RespValue[]> ProbeAsync(Uri url, Request[] requests) => Array.ConvertAll(
        await InTimeAsync(url, this[url].AskAsync(0, requests, takesRedirects: true)),
        reply => !reply.IsError || reply.IsRedirect ? reply : reply.Required(this[url], requests[0].Name));

    public void Dispose()
    {
        foreach (RespServer server in _servers.Values)
            server.Dispose();
    }

    // DUMP would otherwise make every key of a cache look recently used. A server without the command replies with an error.
    private async Task<RespConnection> ConnectReaderAsync(Uri url)
    {
        RespConnection connection = await ConnectAsync(url, stop);
        try
        {
            await connection.AskAsync([RespConnection.RequestOf("client", "no-touch", "on")]);
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    private async Task<T> InTimeAsync<T>(Uri url, Task<T> reply)
    {
        try
        {
            return await reply.WaitAsync(StatusTimeout, time, stop);
        }
        catch (TimeoutException silent)
        {
            throw new IOException($"{this[url]} has not responded for {StatusTimeout.TotalSeconds} s", silent);
        }
    }
}
