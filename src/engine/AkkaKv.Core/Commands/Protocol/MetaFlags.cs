using System.Numerics;

namespace AkkaKv.Commands.Protocol;

/// <summary>The flags of a meta command of memcached. Each is a letter, and some have an argument after it: <c>v</c>, <c>T30</c>.</summary>
internal sealed class MetaFlags(byte[][] flags)
{
    private const int OpaqueBytesMax = 32;
    private const string BadToken = "bad token in command line format";

    public IReadOnlyList<byte[]> All => flags;

    /// <summary>The argument of M; null without it.</summary>
    public string? Mode => Find('M') is { } flag ? MemcachedText.Of(flag.AsSpan(1)) : null;

    public bool Has(char letter) => Find(letter) is not null;

    /// <summary>The argument of a flag; null without the flag.</summary>
    /// <exception cref="RedisException">The argument is no number of this type.</exception>
    public T? Number<T>(char letter)
        where T : struct, IBinaryInteger<T> => Find(letter) is { } flag ? MemcachedText.Number<T>(flag.AsSpan(1), BadToken) : null;

    /// <summary>Checks all flags, so that a command cannot fail after it has changed its item.</summary>
    /// <param name="letters">The flags of the command.</param>
    /// <exception cref="RedisException">A flag is unknown, repeated or malformed.</exception>
    public void Require(string letters)
    {
        foreach (byte[] flag in flags)
        {
            if (flag is [(byte)'h' or (byte)'l'])
                throw MemcachedText.ClientError("invalid flag: AkkaKv does not record reads, so it has no h and no l");
            if (flag.Length == 0 || !letters.Contains((char)flag[0], StringComparison.Ordinal))
                throw MemcachedText.ClientError("invalid flag");
            if (Find((char)flag[0]) != flag)
                throw MemcachedText.ClientError("duplicate flag");
            RequireArgument((char)flag[0], flag.Length - 1);
        }
    }

    private void RequireArgument(char letter, int bytes)
    {
        switch (letter)
        {
            case 'N' or 'R' or 'T': Number<int>(letter); break;
            case 'C' or 'D' or 'E' or 'J': Number<ulong>(letter); break;
            case 'F': Number<uint>(letter); break;
            case 'O' when bytes > OpaqueBytesMax: throw MemcachedText.ClientError("opaque token too long");
            case not ('L' or 'M' or 'O' or 'P') when bytes > 0: throw MemcachedText.ClientError(BadToken);
        }
    }

    private byte[]? Find(char letter) => Array.Find(flags, flag => flag is [var first, ..] && first == letter);
}
