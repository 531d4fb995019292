namespace AkkaKv.Persistence.Cells;

/// <summary>The sizes and times of layout 2. Tests use smaller ones, to reach every boundary often.</summary>
internal sealed record LayoutOptions
{
    /// <summary>Part of the format. A query reads one key of each.</summary>
    public int Logs { get; init; } = 64;

    /// <summary>Those that a few writers use. With more, an outage stops fewer actors, but fewer appends share an entry.</summary>
    public int ActiveLogs { get; init; } = 16;

    /// <summary>The keys of a log; part of the format. A checkpoint begins when half are used.</summary>
    public int Slots { get; init; } = 256;

    /// <summary>A checkpoint also begins at this size. It writes to each actor, so it should find many events of each.</summary>
    public int CheckpointBytes { get; init; } = 4 << 20;

    /// <summary>The events in an actor's head stay below it.</summary>
    public int TailBytes { get; init; } = 256;

    /// <summary>Fewer events become a chunk, or stay in the head of a stream that many actors share.</summary>
    public int PageBytesMin { get; init; } = 4 << 10;

    /// <summary>A page ends with the event that reaches it.</summary>
    public int PageBytesMax { get; init; } = 128 << 10;

    /// <summary>So many chunks are merged into a page.</summary>
    public int ChunksMax { get; init; } = 32;

    /// <summary>So are chunks of this size together.</summary>
    public int ChunkBytesMax { get; init; } = 32 << 10;

    /// <summary>The pause before a single writer indexes its entries. It grows with the writers, because they take turns.</summary>
    public TimeSpan IndexPause { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>How often a process looks for other writers, and how long a live query leaves an entry to its writer.</summary>
    public TimeSpan PollInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>After this time, work continues without a partition that has not responded.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A log without new entries is emptied after this time. A writer looks for the entries of dead ones as often.</summary>
    public TimeSpan IdleTime { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long a user who may only read waits for a step of a writer. It exceeds the idle time.</summary>
    public TimeSpan WriterWait { get; init; } = TimeSpan.FromSeconds(20);
}
