namespace AkkaKv.Redis.Scripting;

/// <summary>The limits of the scripts of one node.</summary>
internal sealed record ScriptOptions
{
    /// <summary>Of one run, with its commands. It holds its keys so long. Redis calls a script slow after the same time.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(5);

    public long MemoryBytesMax { get; init; } = 64 << 20;

    /// <summary>Of all running scripts, beside the <see cref="LuaHeap.OwnBytes"/> of each.</summary>
    public long SharedBytesMax { get; init; } = 128 << 20;

    /// <summary>Of a script's reply, and of the arguments of one of its commands.</summary>
    public int MessageBytesMax { get; init; } = 16 << 20;

    /// <summary>Further scripts wait. A thread spends most of its time waiting for keys, so there are more than processors.</summary>
    public int ThreadsMax { get; init; } = 32;
}
