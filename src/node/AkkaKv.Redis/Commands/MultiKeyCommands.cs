using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands with several keys. Each is a transaction, or a part of the running one.</summary>
internal static class MultiKeyCommands
{
    private static readonly Reply SameObject = Reply.Error("ERR source and destination objects are the same");

    public static NodeCommand[] All =>
    [
        Write("rename", 3, RenameAsync, (1, 2, 1)),
        Write("renamenx", 3, RenameAsync, (1, 2, 1)),
        Write("copy", -3, CopyAsync, (1, 2, 1)),
        Write("move", 3, MoveAsync, (1, 1, 1)),
        Write("msetnx", -3, SetIfAllAbsentAsync, (1, -1, 2)),
        Write("lcs", -3, CompareAsync, (1, 2, 1)) with { Writes = false },
    ];

    /// <summary>Runs a command that is defined on several keys.</summary>
    public static ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        EntryKey[] keys = [.. command.KeysOf(request).Select(client.KeyOf)];
        if (keys.Length == 1 || (PopCommands.IsMove(request) && keys[0] == keys[1]))
            return client.Node.Router.RunAsync(client.OperationOf(command.Attempts?.Invoke(request).Single() ?? request));
        bool isBlind = request.Name == "mset";
        bool isSmall = keys.Length <= TransactionLimits.SharedKeysMax && request.Bytes <= TransactionLimits.DeferredBytesMax;
        return new Attempts(client, keys)
        {
            OnlyReads = !command.Writes,
            HasRounds = !isBlind,
            Writes = isBlind && isSmall ? SplitCommands.StepsOf(command, request, client.Bucket, client.Resp) : null,
            Program = (ProgramKind.Command, [request]),
        }.RunAsync(_ => Atomic.CallAsync(client, request));
    }

    /// <exception cref="RedisException">An option of COPY is malformed.</exception>
    public static (string Bucket, bool Replaces) CopyOptionsOf(RedisClient client, Request request)
    {
        (string bucket, bool replaces) = (client.Bucket, false);
        for (int at = 3; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "db": bucket = BucketAt(request, ++at); break;
                case "replace": replaces = true; break;
                default: throw RedisException.Syntax;
            }
        }

        return (bucket, replaces);
    }

    /// <exception cref="RedisException">The argument is not the number of a database.</exception>
    public static string BucketAt(Request request, int index) => RedisClient.Buckets[RedisClient.DatabaseOf(request.Integer(index))];

    private static NodeCommand Write(string name, int arity, Func<RedisClient, Request, ValueTask<Reply>> run, (int, int, int) keys) =>
        new(name, arity, run) { Keys = keys, Writes = true, JoinsTransaction = true };

    private static Attempts AttemptsOf(RedisClient client, Request request, IEnumerable<EntryKey> keys) =>
        new(client, keys) { HasRounds = true, Program = (ProgramKind.Command, [request]) };

    private static async ValueTask<Reply> RenameAsync(RedisClient client, Request request)
    {
        var rename = new KeyCopying(client.KeyOf(request[1]), client.KeyOf(request[2]), request.Name == "rename", RemovesSource: true);
        Reply reply = await RunAsync(client, request, rename);
        return reply.IsNull ? Reply.Error("ERR no such key") : rename.Replaces && !reply.IsError ? Reply.Ok : reply;
    }

    private static ValueTask<Reply> CopyAsync(RedisClient client, Request request)
    {
        (string bucket, bool replaces) = CopyOptionsOf(client, request);
        return CountAsync(client, request, new(client.KeyOf(request[1]), new(bucket, request[2]), replaces, RemovesSource: false));
    }

    private static ValueTask<Reply> MoveAsync(RedisClient client, Request request) => CountAsync(
        client, request, new(client.KeyOf(request[1]), new(BucketAt(request, 2), request[1]), Replaces: false, RemovesSource: true));

    private static async ValueTask<Reply> CountAsync(RedisClient client, Request request, KeyCopying copying) =>
        copying.Source == copying.Target ? SameObject : await RunAsync(client, request, copying) is { IsNull: false } reply ? reply : 0;

    /// <returns>Null without the source, and else the number of written keys.</returns>
    private static ValueTask<Reply> RunAsync(RedisClient client, Request request, KeyCopying copying) =>
        AttemptsOf(client, request, [copying.Source, copying.Target]).RunAsync(async transaction =>
        {
            Reply stored = await StoreAsync(transaction, copying, client.Resp);
            if (copying.RemovesSource && stored is { IsError: false, IsNull: false, Number: 1 })
                transaction.RequireAll([await transaction.RunAsync(copying.Source, KeyTransaction.WriteOf(copying.Source, null))]);
            return stored;
        });

    private static async ValueTask<Reply> StoreAsync(KeyTransaction transaction, KeyCopying copying, RespVersion resp)
    {
        KeyState[]? small = await transaction.ReadSmallAsync([copying.Source], deciding: 0);
        if (small is null && await transaction.Large.CopyAsync(copying.Source, copying.Target, copying.Replaces) is { } copied)
            return copied;
        if ((small ?? await transaction.ReadAsync([copying.Source]))[0].Value is not { } value)
            return resp.Null;
        return copying.Source == copying.Target ? 0 : await transaction.RunAsync(copying.Target, copying.StoreOf(value));
    }

    private static ValueTask<Reply> SetIfAllAbsentAsync(RedisClient client, Request request)
    {
        byte[][][] pairs = [.. request.Parts.Skip(1).Chunk(2).Reverse().DistinctBy(static pair => pair[0], BytesComparer.Instance)];
        return AttemptsOf(client, request, pairs.Select(pair => client.KeyOf(pair[0]))).RunAsync(SetAsync);

        async ValueTask<Reply> SetAsync(KeyTransaction transaction)
        {
            if (transaction.RequireAll(await transaction.RunAsync(StepsOf("exists", parts: 1))).Any(static exists => exists.Number > 0))
                return 0;
            transaction.RequireAll(await transaction.RunAsync(StepsOf("set", parts: 2)));
            return 1;
        }

        KeyStep[] StepsOf(string name, int parts) =>
            [.. pairs.Select(pair => new KeyStep(client.KeyOf(pair[0]), Request.Of(name, pair[..parts])))];
    }

    private static async ValueTask<Reply> CompareAsync(RedisClient client, Request request)
    {
        EntryKey[] keys = [client.KeyOf(request[1]), client.KeyOf(request[2])];
        KeyState[] both = [];
        await new Attempts(client, keys) { OnlyReads = true }.RunAsync(ReadAsync);
        if (Array.Exists(both, static key => key.Value is { IsString: false }))
            return Reply.Error("ERR The specified keys must contain string values");
        return await Task.Run(() => CommonSubsequence.Of(both[0].String, both[1].String, request, client.Resp), CancellationToken.None);

        async ValueTask<Reply> ReadAsync(KeyTransaction transaction)
        {
            both = await transaction.ReadAsync(keys);
            return Reply.None;
        }
    }
}

/// <summary>A RENAME, a COPY or a MOVE.</summary>
internal sealed record KeyCopying(EntryKey Source, EntryKey Target, bool Replaces, bool RemovesSource)
{
    public Request StoreOf(StoredValue value) => GenericCommands.StoreRequest(Target.Name.ToArray(), value, Replaces);
}
