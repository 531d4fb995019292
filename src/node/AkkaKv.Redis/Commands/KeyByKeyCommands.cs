using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands with more keys than a transaction may have. Other clients may see them half done.</summary>
internal static class KeyByKeyCommands
{
    /// <param name="command">Its keys do not depend on each other.</param>
    public static ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        return command.Writes ? InStepsAsync(EachAsync) : EachAsync();

        async ValueTask<Reply> EachAsync() =>
            command.Combine(await client.Node.Router.CollectAsync(command.Split(request).Select(part => client.OperationOf(part))));
    }

    /// <summary>Runs several writes. See <see cref="RedisException.OfStep"/>.</summary>
    private static async ValueTask<Reply> InStepsAsync(Func<ValueTask<Reply>> steps)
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

    /// <param name="pairs">Distinct keys, each with its value.</param>
    public static async ValueTask<Reply> SetIfAllAbsentAsync(RedisClient client, byte[][][] pairs)
    {
        if ((await CollectAsync(client, "exists", pairs.Select(static pair => pair[..1]))).Any(static exists => exists.Number > 0))
            return 0;
        return await InStepsAsync(async () => (await CollectAsync(client, "setnx", pairs)).Sum(static set => set.Number) switch
        {
            0 => 0,
            var count when count == pairs.Length => 1,
            _ => throw new RedisException("another client has set one of the keys meanwhile."),
        });
    }

    private static ValueTask<IReadOnlyList<Reply>> CollectAsync(RedisClient client, string command, IEnumerable<byte[][]> arguments) =>
        client.Node.Router.CollectAsync(arguments.Select(each => client.OperationOf(Request.Of(command, each))));
}
