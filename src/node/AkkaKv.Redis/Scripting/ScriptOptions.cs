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

    /// <summary>A run that has worked for longer leaves its caller's thread. Its waits for commands do not count.</summary>
    public TimeSpan InlineTimeMax { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Each has an interpreter. Further scripts wait.</summary>
    public int RunsMax { get; init; } = 128;

    /// <summary>For long runs. There are more than processors, so that a few endless scripts do not stop the other long ones.</summary>
    public int ThreadsMax { get; init; } = 32;

    /// <summary>Lets a script read and return as much as a MULTI, where the node has the memory for such responses.</summary>
    public ScriptOptions Within(long responseBytesMax) => this with
    {
        MemoryBytesMax = Math.Clamp(responseBytesMax / 2, MemoryBytesMax, SharedBytesMax),
        MessageBytesMax = (int)Math.Clamp(responseBytesMax / 4, MessageBytesMax, SharedBytesMax / 2),
    };
}
