using System.Globalization;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>Receives the writes of Redis as its replica, and puts them into a <see cref="ChangeSet"/>.</summary>
internal sealed class ReplicationFeed(Func<Task<RespConnection>> connect, ChangeSet changes, ProgressLine progress, CancellationToken stop)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // Invariant: the set has all writes of this history up to this offset, or a gap.
    private volatile Position _received = new("?", -2);
    private int _database;

    /// <summary>Ends only by a cancellation or a lasting refusal.</summary>
    public Task Receiving { get; private set; } = Task.CompletedTask;

    /// <summary>The offset that Redis gets as confirmed, so that its WAIT counts only writes that the cluster has.</summary>
    public long Applied { get; set; }

    /// <returns>Why Redis takes no replica; null once the feed has begun.</returns>
    public async Task<string?> StartAsync()
    {
        RespConnection connection = await connect();
        try
        {
            await SynchronizeAsync(connection);
        }
        catch (Exception refusal) when (refusal is UsageException or IOException)
        {
            connection.Dispose();
            return refusal.Message;
        }

        Receiving = Task.Run(() => FollowAsync(connection), CancellationToken.None);
        return null;
    }

    /// <summary>Waits for all writes before a reply of INFO.</summary>
    /// <returns>Their offset.</returns>
    /// <exception cref="IOException">They have not arrived in time.</exception>
    public async Task<long> CatchUpAsync(RespValue info)
    {
        (string? history, long began) = (info.Field("master_replid"), progress.Time.GetTimestamp());
        if (!long.TryParse(info.Field("master_repl_offset"), CultureInfo.InvariantCulture, out long offset))
            throw new UsageException("Redis does not show its replication offset in INFO. Use --scan");
        while (_received is var received && (received.History != history || received.Offset < offset))
        {
            if (progress.Time.GetElapsedTime(began) > Patience)
                throw new IOException("the latest writes of Redis have not arrived");
            await await Task.WhenAny(Receiving, Task.Delay(TimeSpan.FromMilliseconds(2), progress.Time, stop));
        }

        return offset;
    }

    private async Task FollowAsync(RespConnection? connection)
    {
        while (true)
        {
            try
            {
                if (connection is null)
                    await SynchronizeAsync(connection = await connect());
                _ = ConfirmAsync(connection);
                await ReceiveAsync(connection);
            }
            catch (IOException failure)
            {
                progress.Update($"reconnecting as a replica: {failure.Message}");
            }
            finally
            {
                connection?.Dispose();
                connection = null;
            }

            await Task.Delay(Pause, progress.Time, stop);
        }
    }

    private async Task SynchronizeAsync(RespConnection connection)
    {
        await connection.AskAsync([RespConnection.RequestOf("replconf", "capa", "eof", "capa", "psync2")]);

        // Valkey refuses a replica that it thinks too old for its snapshot. Redis replies with an error, which does no harm.
        await connection.AskAsync([RespConnection.RequestOf("replconf", "version", "255.0.0")]);
        RespValue reply = (await connection.AskAsync([RespConnection.RequestOf("psync", _received.History, _received.Offset + 1)]))[0];
        switch (reply.Required("Redis", "psync").Text.Split(' '))
        {
            case ["CONTINUE", .. var renamed]:
                _received = _received with { History = renamed.FirstOrDefault(_received.History) };
                break;
            case ["FULLRESYNC", var history, var digits] when long.TryParse(digits, CultureInfo.InvariantCulture, out long offset):
                await SkipSnapshotAsync(connection);
                changes.NoteGap("Redis no longer has all writes since the break");
                (_received, Applied) = (new Position(history, offset), 0);
                break;
            default:
                throw new UsageException($"Redis has replied to PSYNC with '{reply.Text}'");
        }
    }

    // Keys are copied in their present state instead, at the cluster's pace. See ADR 116.
    private static async Task SkipSnapshotAsync(RespConnection connection)
    {
        byte[] line = (await connection.ReadLineAsync()).ToArray();
        if (line.StartsWith("$EOF:"u8))
            await connection.SkipPastAsync(line[5..]);
        else if (Request.TryParseInteger(line.AsSpan(1), out long bytes))
            await connection.TakeAsync(bytes);
        else
            throw new IOException("Redis could not make the snapshot that begins a replication");
    }

    private async Task ReceiveAsync(RespConnection connection)
    {
        for (long start = _received.Offset - connection.Position; ;)
        {
            var command = new Request(Array.ConvertAll((await connection.ReadAsync()).Items, static part => part.Bytes ?? []));
            if (command.Name == "select")
                _database = (int)command.Integer(1);
            else
                changes.Add(_database, command, start + connection.Position);
            _received = _received with { Offset = start + connection.Position };
        }
    }

    // It ends with its connection, whose reader reports the failure.
    private async Task ConfirmAsync(RespConnection connection)
    {
        while (true)
        {
            await connection.SendAsync(RespConnection.RequestOf("replconf", "ack", Applied));
            await Task.Delay(Pause, progress.Time, stop);
        }
    }

    private sealed record Position(string History, long Offset);
}
