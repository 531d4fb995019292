using System.Collections.Concurrent;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>Redis or the cluster, for concurrent pipelines. It replaces a failed connection, but never repeats a command.</summary>
/// <param name="name">For messages.</param>
internal sealed class RespServer(string name, Func<Task<RespConnection>> connect) : IDisposable
{
    private readonly ConcurrentQueue<(RespConnection Connection, int Database)> _idle = new();

    /// <summary>Sends one command, which must succeed.</summary>
    public async Task<RespValue> RequireAsync(int database, params object[] command) =>
        (await AskAsync(database, [RespConnection.RequestOf(command)]))[0].Required(name, $"{command[0]}");

    /// <inheritdoc cref="RespConnection.AskAsync"/>
    public async Task<RespValue[]> AskAsync(int database, IReadOnlyList<Request> requests, bool takesRedirects = false)
    {
        if (requests.Count == 0)
            return [];
        (RespConnection? connection, int selected) = _idle.TryDequeue(out var idle) ? idle : default;
        try
        {
            // In one pipeline, the commands would also run after a failed SELECT.
            connection ??= await connect();
            if (selected != database)
                (await connection.AskAsync([RespConnection.RequestOf("select", database)]))[0].Required(name, $"select {database}");
            RespValue[] replies = await connection.AskAsync(requests, takesRedirects);
            _idle.Enqueue((connection, database));
            connection = null;
            return replies;
        }
        catch (IOException failure)
        {
            Dispose();
            throw new IOException($"{name}: {failure.Message}", failure);
        }
        finally
        {
            connection?.Dispose();
        }
    }

    /// <summary>Closes the idle connections.</summary>
    public void Dispose()
    {
        while (_idle.TryDequeue(out var idle))
            idle.Connection.Dispose();
    }

    public override string ToString() => name;
}
