using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>A HyperLogLog is a string, as in Redis. A read joins its siblings.</summary>
internal static class HyperLogLogCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Write("pfadd", -2, Add),
        KeyCommand.Read("pfcount", -2, static (keys, request) => JoinOf(keys, request).Estimate(), keys: (1, -1, 1)),
        KeyCommand.Write("pfmerge", -2, Merge, keys: (1, -1, 1)),
    ];

    private static HyperLogLog SketchOf(KeyState key) => key.Value is null
        ? new HyperLogLog()
        : HyperLogLog.Decode(key.String.Span) ?? throw new RedisException("WRONGTYPE Key is not a valid HyperLogLog string value.");

    private static HyperLogLog JoinOf(KeyLookup keys, Request request) =>
        request.Parts.Skip(1).Select(name => SketchOf(keys(name))).Aggregate(static (all, next) => all.Join(next));

    private static Reply Add(KeyState key, Request request)
    {
        if (key.Value is not null && HyperLogLog.Covers(key.String.Span, request.Parts.AsSpan(2)))
            return 0;
        HyperLogLog sketch = SketchOf(key);
        bool isChanged = key.Value is null;
        foreach (byte[] element in request.Parts.AsSpan(2))
            isChanged |= sketch.Add(element);
        if (!isChanged)
            return 0;
        key.SetString(sketch.Encode());
        return 1;
    }

    private static Reply Merge(KeyLookup keys, Request request)
    {
        keys(request[1]).SetString(JoinOf(keys, request).Encode());
        return Reply.Ok;
    }
}
