using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Commands with several keys where no transaction is possible. Other clients may see them half done.</summary>
/// <remarks>That is past the limit of keys, and where the store <see cref="ICommandStore.AllowsUnordered"/>.</remarks>
internal static class KeyByKeyCommands
{
    public static async ValueTask<Reply> RunAsync(RedisClient client, KeyCommand command, Request request)
    {
        if (command.Run is not null)
            return await (command.Writes ? InStepsAsync(EachAsync) : EachAsync());
        _ = client.OperationOnAllOf(request);
        Reply reply = default;
        foreach (Request attempt in command.Attempts?.Invoke(request) ?? [request])
        {
            if (!(reply = await client.Node.Router.RunAsync(client.OperationOnAllOf(attempt))).IsNull)
                break;
        }

        return reply;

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

    // The new key is written first, so a failure leaves both keys rather than none. The old key stays if it has changed meanwhile.
    public static async ValueTask<Reply> CopyAsync(RedisClient client, KeyCopying copying)
    {
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        (StoredValue? found, string? version) = (null, null);
        await new Attempts(client, [copying.Source]).RunAsync(ReadAsync);
        if (found is not { } value)
            return client.Resp.Null;
        if (!lease.TryHold(value.Size))
            throw RedisException.Of(client.Node.Gate.Responses.Busy());
        if (copying.Source == copying.Target
            || (await client.Node.Router.RunAsync(client.OperationOf(copying.StoreOf(value), copying.Target.Bucket))).Number == 0)
            return 0;
        return copying.RemovesSource ? await InStepsAsync(() => new Attempts(client, [copying.Source]).RunAsync(DeleteAsync)) : 1;

        async ValueTask<string> VersionAsync(KeyTransaction source) => (await source.VersionsAsync([copying.Source], isLast: false))[0];

        async ValueTask<Reply> ReadAsync(KeyTransaction source)
        {
            (version, found) = (await VersionAsync(source), (await source.ReadAsync(copying.Source)).Value);
            return Reply.None;
        }

        async ValueTask<Reply> DeleteAsync(KeyTransaction source) => await VersionAsync(source) == version
            ? await source.RunAsync(copying.Source, KeyTransaction.WriteOf(copying.Source, null))
            : throw new RedisException("the old key was changed after it was copied, so it was not deleted.");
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
