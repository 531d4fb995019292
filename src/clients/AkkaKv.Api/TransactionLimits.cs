namespace AkkaKv.Api;

/// <summary>The size of the largest transaction that a node takes. It keeps all keys and commands in memory until the commit.</summary>
/// <remarks>The bytes are those of its commands, with the memory of each argument and key beside its own bytes.</remarks>
internal sealed record TransactionLimits(int Keys, int Commands, long Bytes)
{
    /// <summary>The most keys that one decision record lists. A larger commit needs parts.</summary>
    public const int ListedKeysMax = 10_000;

    /// <summary>A larger transaction runs in rounds, each of which keeps an event loop for some milliseconds.</summary>
    public const int RoundCommandsMax = 4096;

    /// <summary>Transactions share a commit up to this number of keys, because their copies must fit into one response.</summary>
    public const int SharedKeysMax = 256;

    /// <summary>A write up to this size may wait at its coordinator, and travel with the commit.</summary>
    public const int DeferredBytesMax = 32 << 10;

    // The heap of a container with 4 GiB. The limits end there, because a commit goes through all keys within one turn of an event loop.
    private const long MemoryBytesMax = 3L << 30;

    private const int CommandsMin = 100_000;

    public static TransactionLimits Largest { get; } = Of(MemoryBytesMax, bytesMin: 0);

    /// <param name="memoryBytes">The memory that the garbage collector may use.</param>
    /// <param name="bytesMin">A setting may allow larger requests than the memory suggests.</param>
    public static TransactionLimits Of(long memoryBytes, long bytesMin)
    {
        long bytes = Math.Min(memoryBytes, MemoryBytesMax);
        return new(
            Keys: (int)Math.Max(bytes / (12 << 10), ListedKeysMax),
            Commands: (int)Math.Max(bytes / (3 << 10), CommandsMin),
            Bytes: Math.Max(bytes / 12, bytesMin));
    }

    /// <summary>Bounds the writes of a transaction. Those of a script are no part of its request.</summary>
    public long WrittenBytesMaxOf(int valueBytesMax) => Math.Max(Bytes, Math.Max(128 << 20, 2L * valueBytesMax));

    public KvError TooManyKeys() => Exceeded($"{Keys} keys", "on this node");

    public KvError TooManyCommands() => Exceeded($"{Commands} commands", "on this node");

    public KvError TooManyBytes() => Exceeded($"{Bytes} bytes", "on this node, with 32 for each argument and 64 for each key");

    private static KvError Exceeded(string limit, string scope) =>
        new(KvErrorCode.InvalidCount, $"a transaction must have at most {limit} {scope}. Nothing was changed. Split it.");
}
