using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands with several keys. They work key by key, so other clients may see them half done.</summary>
internal static class MultiKeyCommands
{
    public static NodeCommand[] All =>
    [
        new("rename", 3, RenameAsync) { Keys = (1, 2, 1), Writes = true },
        new("renamenx", 3, RenameAsync) { Keys = (1, 2, 1), Writes = true },
        new("copy", -3, CopyAsync) { Keys = (1, 2, 1), Writes = true },
        new("msetnx", -3, SetIfAllAbsentAsync) { Keys = (1, -1, 2), Writes = true },
        new("lcs", -3, CompareAsync) { Keys = (1, 2, 1) },
    ];

    public static ValueTask<Reply> RunForEachKeyAsync(RedisClient client, KeyCommand command, Request request)
    {
        return command.Writes ? InStepsAsync(RunAsync) : RunAsync();

        async ValueTask<Reply> RunAsync() =>
            command.Combine(await client.Node.Router.CollectAsync(command.Split(request).Select(part => client.OperationOf(part))));
    }

    /// <summary>Runs several writes. See <see cref="RedisException.OfStep"/>.</summary>
    public static async ValueTask<Reply> InStepsAsync(Func<ValueTask<Reply>> steps)
    {
        try
        {
            return await steps();
        }
        catch (RedisException error)
        {
            return RedisException.OfStep(error).Reply;
        }
    }

    /// <exception cref="RedisException">An option of COPY is malformed.</exception>
    public static (string Bucket, bool Replaces) CopyOptionsOf(RedisClient client, Request request)
    {
        (string bucket, bool replaces) = (client.Bucket, false);
        for (int at = 3; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "db": bucket = RedisClient.Buckets[RedisClient.DatabaseOf(request.Integer(++at))]; break;
                case "replace": replaces = true; break;
                default: throw RedisException.Syntax;
            }
        }

        return (bucket, replaces);
    }

    // The new key is written first, so a failure leaves both keys rather than none. The old key stays if it has changed meanwhile.
    private static async ValueTask<Reply> RenameAsync(RedisClient client, Request request)
    {
        bool replaces = request.Name == "rename";
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        KeyReading source = await ReadAsync(client, request[1], lease);
        if (source.State.Value is not { } value)
            return Reply.Error("ERR no such key");
        if (request[1].SequenceEqual(request[2]))
            return replaces ? Reply.Ok : 0;
        if ((await client.Node.Router.RunAsync(client.OperationOf(GenericCommands.StoreRequest(request[2], value, replaces)))).Number == 0)
            return 0;
        return await InStepsAsync(async () =>
        {
            KeyOperation delete = client.TransactionOf([new(client.KeyOf(request[1]), source.Version)], [Request.Of("del", request[1])]);
            if ((await client.Node.Router.RunAsync(delete)).Bytes.Span.SequenceEqual(client.Resp.NullArray.Bytes.Span))
                throw new RedisException("the old key was changed after it was copied, so it was not deleted.");
            return replaces ? Reply.Ok : 1;
        });
    }

    private static async ValueTask<Reply> CopyAsync(RedisClient client, Request request)
    {
        (string bucket, bool replaces) = CopyOptionsOf(client, request);
        if (bucket == client.Bucket && request[1].SequenceEqual(request[2]))
            return Reply.Error("ERR source and destination objects are the same");
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        return (await ReadAsync(client, request[1], lease)).State.Value is { } value
            ? await client.Node.Router.RunAsync(client.OperationOf(GenericCommands.StoreRequest(request[2], value, replaces), bucket))
            : 0;
    }

    private static async ValueTask<Reply> SetIfAllAbsentAsync(RedisClient client, Request request)
    {
        byte[][][] pairs = [.. request.Parts.Skip(1).Chunk(2).Reverse().DistinctBy(static pair => pair[0], BytesComparer.Instance)];
        if ((await CollectAsync(client, "exists", pairs.Select(static pair => pair[..1]))).Any(static exists => exists.Number > 0))
            return 0;
        return await InStepsAsync(async () => (await CollectAsync(client, "setnx", pairs)).Sum(static set => set.Number) switch
        {
            0 => 0,
            var count when count == pairs.Length => 1,
            _ => throw new RedisException("another client has set one of the keys meanwhile."),
        });
    }

    private static async ValueTask<Reply> CompareAsync(RedisClient client, Request request)
    {
        using ResponseLease leftLease = client.Node.Gate.Responses.Open(), rightLease = client.Node.Gate.Responses.Open();
        KeyState left = (await ReadAsync(client, request[1], leftLease)).State;
        KeyState right = (await ReadAsync(client, request[2], rightLease)).State;
        if (left.Value is { IsString: false } || right.Value is { IsString: false })
            return Reply.Error("ERR The specified keys must contain string values");
        return await Task.Run(() => CommonSubsequence.Of(left.String, right.String, request, client.Resp), CancellationToken.None);
    }

    private static ValueTask<KeyReading> ReadAsync(RedisClient client, byte[] name, ResponseLease lease) =>
        client.ReadAsync(client.KeyOf(name), lease);

    private static ValueTask<IReadOnlyList<Reply>> CollectAsync(RedisClient client, string command, IEnumerable<byte[][]> arguments) =>
        client.Node.Router.CollectAsync(arguments.Select(each => client.OperationOf(Request.Of(command, each))));
}
