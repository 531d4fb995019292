using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the queued commands of an EXEC as one transaction. Consecutive commands on single keys share one round.</summary>
/// <remarks>
/// A command that uses no key, such as PUBLISH, runs after the commit, because an attempt may be repeated or fail.
/// </remarks>
internal sealed class ExecRun(RedisClient client, IReadOnlyList<UsedKey> keys, IReadOnlyList<QueuedCommand> commands)
{
    private const int HeavyBytes = 4 << 20;

    private readonly Reply[] _replies = new Reply[commands.Count];
    private readonly List<KeyStep> _steps = new(commands.Count);
    private readonly List<(int Index, Range Steps)> _gathered = new(commands.Count);
    private bool _hasLateReplies;

    public async ValueTask<Reply> RunAsync()
    {
        bool isLarge = commands.Count > TransactionLimits.RoundCommandsMax;
        bool hasRounds = !commands.All(IsOnOneKey) || keys.Any(static used => used.Watched is not null);
        var attempts = new Attempts(client, keys.Select(static used => used.Key))
        {
            OnlyReads = commands.All(static queued => queued.Command is KeyCommand { Writes: false }),
            RunsLua = commands.Any(IsScript),
            HasRounds = hasRounds,
            IsLarge = isLarge,
            UsesPieces = HasHeavyKey(),
            Program = keys.Count > (hasRounds ? 0 : 1) && !isLarge && commands.All(RunsOnAnyNode)
                ? (ProgramKind.Exec, [ProgramCodec.RequestOf(keys), .. commands.Select(static queued => queued.Request)])
                : null,
        };
        Reply reply = await attempts.RunAsync(AttemptAsync);
        return _hasLateReplies ? Reply.Array(_replies) : reply;
    }

    private static bool RunsOnAnyNode(QueuedCommand queued) =>
        queued.Command is KeyCommand or NodeCommand { JoinsTransaction: true } or { Name: "publish" };

    private static bool IsOnOneKey(QueuedCommand queued) => queued.Command is KeyCommand command && command.HasOneKey(queued.Request);

    private static bool IsScript(QueuedCommand queued) => queued.Request.Name.StartsWith("eval", StringComparison.Ordinal);

    // The intent of such a key would be too long for the one step that tries it, and for its replay.
    private bool HasHeavyKey()
    {
        if (commands.Count <= TransactionLimits.RoundCommandsMax && commands.Sum(static queued => queued.Request.Bytes) <= HeavyBytes)
            return false;
        var later = new Dictionary<EntryKey, (int Count, long Bytes)>();
        foreach ((Command command, Request request, int database) in commands)
        {
            if (command is not KeyCommand { Writes: true } write || !write.HasOneKey(request))
                continue;

            // The first write may be a large value, which needs no pieces.
            var key = new EntryKey(RedisClient.Buckets[database], request[write.Keys.First]);
            later[key] = later.TryGetValue(key, out var sum) ? (sum.Count + 1, sum.Bytes + request.Bytes) : default;
            if (later[key] is (>= TransactionLimits.RoundCommandsMax, _) or (_, > HeavyBytes))
                return true;
        }

        return false;
    }

    /// <returns>The reply, with 0 for each command that runs after the commit.</returns>
    private async ValueTask<Reply> AttemptAsync(KeyTransaction transaction)
    {
        UsedKey[] watched = [.. keys.Where(static used => used.Watched is not null)];
        if (watched.Length > 0 && !(await transaction.VersionsAsync([.. watched.Select(static used => used.Key)], isLast: false))
            .SequenceEqual(watched.Select(static used => used.Watched)))
            return client.Resp.NullArray;
        _steps.Clear();
        _gathered.Clear();
        long replyBytes = 0;
        foreach ((int index, QueuedCommand queued) in commands.Index())
        {
            (Command command, Request request, client.Database) = queued;
            if (command is KeyCommand each && SplitCommands.StepsOf(each, request, client.Bucket, client.Resp) is { } steps)
            {
                _gathered.Add((index, _steps.Count..(_steps.Count + steps.Length)));
                _steps.AddRange(steps);
            }
            else if (RunsInPlace(command))
            {
                replyBytes += await RunGatheredAsync(transaction, isLast: false);
                _replies[index] = await Atomic.CallAsync(client, request);
                if ((replyBytes += _replies[index].Bytes.Length) > client.Node.ReplyBytesMax)
                    throw RedisException.TooMuchWork($"the reply would exceed {client.Node.ReplyBytesMax} bytes. Nothing was changed.");
            }
            else
            {
                _replies[index] = 0;
                Func<ValueTask<Reply>>? message = Atomic.MessageOf(client, request);
                transaction.Effects.Add(async () => _replies[index] = await Atomic.ReplyOfAsync(() => RunLateAsync(queued, message)));
            }
        }

        // A command on several keys must still be able to abort.
        await RunGatheredAsync(transaction, isLast: _steps.Count == _gathered.Count);
        return Reply.Array(_replies);
    }

    private static bool RunsInPlace(Command command) =>
        command is KeyCommand or NodeCommand { JoinsTransaction: true } or { Name: "script" or "flushdb" or "flushall" }
        or { Name: "keys" or "scan" or "dbsize" or "randomkey" };

    private async ValueTask<Reply> RunLateAsync(QueuedCommand queued, Func<ValueTask<Reply>>? message)
    {
        // The previous command may have ended on an event loop.
        await Task.Yield();
        (client.Database, _hasLateReplies) = (queued.Database, true);
        if (message is not null)
            return await message();
        return queued.Request.Name == "unwatch" ? Reply.Ok : await ((NodeCommand)queued.Command).RunAsync(client, queued.Request);
    }

    /// <returns>The bytes of their replies.</returns>
    private async ValueTask<long> RunGatheredAsync(KeyTransaction transaction, bool isLast)
    {
        Reply[] replies = await (isLast ? transaction.RunLastAsync(_steps) : transaction.RunAsync(_steps));
        var split = new SplitCommands(transaction, client.Bucket, client.Resp);
        foreach ((int index, Range steps) in _gathered)
            _replies[index] = split.Combine((KeyCommand)commands[index].Command, commands[index].Request, replies[steps]);
        _steps.Clear();
        _gathered.Clear();
        return replies.Sum(static reply => (long)reply.Bytes.Length);
    }
}
