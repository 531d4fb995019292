namespace AkkaKv.Storage.Backlog;

/// <summary>When the index moves dead keys and hints to the disk, and the shape of their files. See ADR 118.</summary>
public sealed record BacklogOptions
{
    /// <summary>A key moves after this time at the latest. Most hints are delivered sooner, and many keys are written again.</summary>
    public TimeSpan Delay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>What a lookup reads; for a key that does not fit, a whole chunk. Every key fits a chunk of the default size.</summary>
    public int BlockBytes { get; init; } = 4096;

    /// <summary>What is written at once; 1 to 16. Each chunk takes 48 bytes of memory.</summary>
    public int ChunkBlocks { get; init; } = BacklogChunk.BlocksMax;

    /// <summary>The changes that are collected in memory for one write.</summary>
    public int BufferKeys { get; init; } = 2048;

    /// <summary>The ratio between the sizes of two levels. A larger one saves reads, and lengthens each merge.</summary>
    public int Fanout { get; init; } = 8;

    internal int ChunkBytes => BlockBytes * ChunkBlocks;

    internal int BlockBytesOf(bool isWide) => isWide ? ChunkBytes : BlockBytes;
}

/// <summary>The dead keys and hints whose index entries are on the disk.</summary>
/// <param name="Bytes">The size of their records and of these entries.</param>
/// <param name="Fault">Why further ones stay in memory; null while they move.</param>
public sealed record BacklogStatus(long Keys, long Bytes, string? Fault)
{
    /// <summary>Its growth in the last minutes; 0 when it does not grow.</summary>
    public double BytesPerSecond { get; init; }
}
