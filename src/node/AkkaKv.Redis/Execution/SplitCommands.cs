using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Runs a <see cref="KeyCommand"/> in a transaction, as commands on one key each.</summary>
/// <remarks>Pops and moves touch only their elements. Other commands get whole values, or go through them in pieces.</remarks>
internal readonly struct SplitCommands(KeyTransaction transaction, string bucket, RespVersion resp)
{
    /// <summary>The steps of a command whose keys do not depend on each other; null for another command.</summary>
    /// <exception cref="RedisException">The number of keys is wrong.</exception>
    public static KeyStep[]? StepsOf(KeyCommand command, Request request, string bucket, RespVersion resp)
    {
        if (command.HasOneKey(request))
            return [new(new EntryKey(bucket, request[command.Keys.First]), request, resp)];
        if (command.Run is not null)
            return [.. command.Split(request).Select(part => new KeyStep(new EntryKey(bucket, part[1]), part, resp))];

        // The result of a STORE form may need pieces, also if it replaces its only source.
        if (CombiningCommands.Stores(request))
            return null;
        return command.KeysOf(request).Distinct(BytesComparer.Instance).Take(2).ToArray() is [var only]
            ? [new(new EntryKey(bucket, only), request, resp)]
            : null;
    }

    /// <summary>The reply of a command from those of its <see cref="StepsOf"/>.</summary>
    public Reply Combine(KeyCommand command, Request request, Reply[] replies) =>
        command.Run is null || command.HasOneKey(request) ? replies[0] : command.Combine(transaction.RequireAll(replies));

    public async ValueTask<Reply> RunAsync(KeyCommand command, Request request)
    {
        if (StepsOf(command, request, bucket, resp) is { } steps)
        {
            return request.Name == "mset" && transaction.TryDefer(steps)
                ? Reply.Ok
                : Combine(command, request, await transaction.RunAsync(steps));
        }

        _ = command.TimeoutOf(request);
        return await (request.Name switch
        {
            _ when PopCommands.IsMove(request) => MoveElementAsync(request),
            "smove" => MoveMemberAsync(request[1], request[2], request[3]),
            "zrangestore" => transaction.Large.StoreRangeAsync(KeyOf(request[2]), KeyOf(request[1]), request),
            _ when GeoSearch.Is(request) =>
                transaction.Large.StorePlacesAsync(KeyOf(request[request.Name == "geosearchstore" ? 2 : 1]), request),
            _ when command.Attempts is not null => PopFirstAsync(command, request),
            _ => CombineValuesAsync(command, request),
        });
    }

    /// <summary>Runs writes that belong together. If one is refused, as for its size, the transaction ends.</summary>
    private async ValueTask WriteAsync(params KeyStep[] steps)
    {
        if (!transaction.TryDefer(steps))
            transaction.RequireAll(await transaction.RunAsync(steps));
    }

    private EntryKey KeyOf(byte[] name) => new(bucket, name);

    private KeyStep StepOf(string name, params byte[][] arguments) => new(KeyOf(arguments[0]), Request.Of(name, arguments), resp);

    // The push comes first: if it is refused, nothing has changed.
    private async ValueTask<Reply> MoveElementAsync(Request request)
    {
        (bool takesLeft, bool putsLeft) = PopCommands.SidesOf(request);
        Reply element = (await transaction.RunAsync([StepOf("lindex", request[1], Request.Digits(takesLeft ? 0 : -1))]))[0];
        if (element.IsError || element.IsNull)
            return element;
        byte[] value = element.Content.ToArray();
        KeyStep[] push = [StepOf(putsLeft ? "lpush" : "rpush", request[2], value)];
        if (!transaction.TryDefer(push) && await transaction.RunAsync(push) is [{ IsError: true } refusal])
            return refusal;
        await WriteAsync(StepOf(takesLeft ? "lpop" : "rpop", request[1]));
        return element;
    }

    private async ValueTask<Reply> MoveMemberAsync(byte[] source, byte[] target, byte[] member)
    {
        Reply[] found = await transaction.RunAsync([StepOf("scard", source), StepOf("scard", target), StepOf("sismember", source, member)]);
        if (found[0].UnlessError().Number == 0)
            return 0;
        _ = found[1].UnlessError();
        if (found[2].Number == 1)
            await WriteAsync(StepOf("sadd", target, member), StepOf("srem", source, member));
        return found[2];
    }

    private async ValueTask<Reply> PopFirstAsync(KeyCommand command, Request request)
    {
        foreach (Request attempt in command.Attempts!(request))
        {
            if (await transaction.RunAsync(KeyOf(command.KeysOf(attempt).First()), attempt, resp) is { IsNull: false } reply)
                return reply;
        }

        return resp.NullArray;
    }

    private async ValueTask<Reply> CombineValuesAsync(KeyCommand command, Request request)
    {
        Func<byte[], EntryKey> keyOf = KeyOf;
        EntryKey[] keys = [.. command.KeysOf(request).Select(keyOf).Distinct()];

        // A target that is no source is replaced unread.
        EntryKey[] read = [.. command.KeysOf(request).Skip(CombiningCommands.Stores(request) ? 1 : 0).Select(keyOf).Distinct()];
        KeyState[]? found = CombiningCommands.Has(request)
            ? await transaction.ReadSmallAsync(read, deciding: request.Name[1] switch { 'i' => read.Length, 'd' => 1, _ => 0 })
            : await transaction.ReadAsync(read);
        if (found is null)
            return await transaction.Large.CombineAsync(read, request, resp);
        Dictionary<EntryKey, KeyState> states = read.Zip(found).ToDictionary();
        states.TryAdd(keys[0], states[read[0]].Unread());
        foreach (KeyState state in states.Values)
            state.Resp = resp;
        Reply reply = command.Apply(name => states[keyOf(name)], request);
        await WriteAsync(
            [.. keys.Where(key => states[key].IsChanged).Select(key => new KeyStep(key, KeyTransaction.WriteOf(key, states[key].Value)))]);
        return reply;
    }
}
