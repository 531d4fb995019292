using System.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>BITOP. Shorter strings count as followed by zeros.</summary>
internal static class BitOperationCommands
{
    private const long WorkBytesMax = 1 << 30;

    public static KeyCommand[] All => [KeyCommand.Write("bitop", -4, Combine, keys: (2, -1, 1))];

    private static Reply Combine(KeyLookup keys, Request request)
    {
        Func<BitArray, BitArray, BitArray>? combine = request.Keyword(1) switch
        {
            "and" => static (left, right) => left.And(right),
            "or" => static (left, right) => left.Or(right),
            "xor" => static (left, right) => left.Xor(right),
            "not" => request.Count == 4 ? null : throw new RedisException("ERR BITOP NOT must be called with a single source key."),
            _ => throw RedisException.Syntax,
        };
        KeyState[] sources = [.. request.Parts.Skip(3).Select(name => keys(name))];
        var result = new byte[sources.Max(static source => source.String.Length)];
        if (result.LongLength * sources.Length > WorkBytesMax)
            throw RedisException.TooMuchWork($"the number of sources times the length of the longest must be at most {WorkBytesMax}");
        IEnumerable<BitArray> operands = sources.Select(source => new BitArray(source.CopyString(result.Length)));
        (combine is null ? operands.Single().Not() : operands.Aggregate(combine)).CopyTo(result, 0);
        keys(request[2]).Set(result is [] ? null : new StoredValue(result));
        return result.Length;
    }
}
