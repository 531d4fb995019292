using System.Globalization;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>Receives the writes of one master as its replica, and puts them into a <see cref="ChangeSet"/>.</summary>
internal sealed class ReplicationFeed(SourceServers servers, Uri master, ChangeSet changes, ProgressLine progress, CancellationToken stop)
    : IAsyncDisposable
{
    // The command is no copy that Redis can fall back on. WAIT must not count it, and FAILOVER chooses any replica that confirms the
    // master's offset. That offset can be 0, but never 1.
    private const long ConfirmedOffset = 1;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(stop);

    // Invariant: the set has all writes of this history up to this offset, or a gap.
    private volatile Position _received = new("?", -2);
    private volatile TaskCompletionSource _confirmationDue = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _slotChangeOffset;
    private volatile bool _isSynchronizing;
    private volatile string? _failure;

    // A master selects one again after each snapshot. Only a replica does not, and no replica is followed.
    private int _database;

    // Ends only by a cancellation or a lasting refusal.
    private Task _receiving = Task.CompletedTask;

    /// <returns>Why Redis takes no replica; null once the feed has begun.</returns>
    public async Task<string?> TryStartAsync()
    {
        RespConnection connection = await servers.ConnectAsync(master, _end.Token);
        try
        {
            await SynchronizeAsync(connection);
        }
        catch (Exception refusal) when (refusal is UsageException or IOException)
        {
            connection.Dispose();
            return refusal.Message;
        }

        Start(connection);
        return null;
    }

    /// <param name="synchronized">Null to connect in the background.</param>
    public void Start(RespConnection? synchronized = null) =>
        _receiving = Task.Run(() => FollowAsync(synchronized), CancellationToken.None);

    /// <summary>Waits for all writes before a reply of INFO.</summary>
    /// <returns>Their offset.</returns>
    /// <exception cref="IOException">They have not arrived in time.</exception>
    public async Task<long> CatchUpAsync(RespValue info)
    {
        (string? history, long began) = (info.Required(servers[master], "info").Field("master_replid"), progress.Time.GetTimestamp());
        if (!long.TryParse(info.Field("master_repl_offset"), CultureInfo.InvariantCulture, out long offset))
            throw new UsageException("Redis does not show its replication offset in INFO. Use --scan");
        while (_received is var received && (received.History != history || received.Offset < offset))
        {
            if (_receiving.IsFaulted)
                await _receiving;

            // A snapshot may take many minutes. It fails by itself when its master is silent.
            if (_isSynchronizing)
                progress.Update($"waiting for the snapshot of {master.Authority}");
            else if (progress.Time.GetElapsedTime(began) > Patience)
                throw new IOException($"the latest writes of {servers[master]} have not arrived: {_failure ?? "its replication lags"}");
            await Task.Delay(TimeSpan.FromMilliseconds(2), progress.Time, stop);
        }

        return offset;
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task FollowAsync(RespConnection? connection)
    {
        while (true)
        {
            try
            {
                _isSynchronizing = connection is null;
                if (connection is null)
                    await SynchronizeAsync(connection = await servers.ConnectAsync(master, _end.Token));
                (_isSynchronizing, _failure) = (false, null);
                _ = ConfirmAsync(connection);
                await ReceiveAsync(connection);
            }
            catch (IOException failure)
            {
                progress.Update($"reconnecting as a replica: {_failure = failure.Message}");
            }
            finally
            {
                connection?.Dispose();
                (connection, _isSynchronizing) = (null, false);
            }

            await Task.Delay(Pause, progress.Time, _end.Token);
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
                (_received, _slotChangeOffset) = (new Position(history, offset), 0);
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
            if (command.Count == 0)
                throw new IOException("Redis has sent its replica something that is no command");
            if (command.Name == "select")
                _database = (int)command.Integer(1);
            else if (command.Name == "cluster")
                ConfirmSlotChange(start + connection.Position);
            else
                changes.Add(_database, command, start + connection.Position);
            _received = _received with { Offset = start + connection.Position };
        }
    }

    // Valkey moves a slot only once all replicas have confirmed that, and nothing is applied while a slot moves.
    private void ConfirmSlotChange(long offset)
    {
        Volatile.Write(ref _slotChangeOffset, offset);
        _confirmationDue.TrySetResult();
    }

    // It ends with its connection, whose reader reports the failure.
    private async Task ConfirmAsync(RespConnection connection)
    {
        while (true)
        {
            Task due = (_confirmationDue = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            long offset = Math.Max(ConfirmedOffset, Volatile.Read(ref _slotChangeOffset));
            await connection.SendAsync(RespConnection.RequestOf("replconf", "ack", offset));
            await await Task.WhenAny(due, Task.Delay(Pause, progress.Time, stop));
        }
    }

    private sealed record Position(string History, long Offset);
}
