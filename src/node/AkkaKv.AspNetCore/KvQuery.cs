using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>The set of parameters that a request may have.</summary>
internal enum KvQueryScope
{
    Read,
    Write,
    Update,
    Delete,
    Placement,
    Key,
    Batch,
    List,
    Count,
    Watch,
}

/// <summary>The parsed query of a request for keys.</summary>
internal struct KvQuery
{
    /// <summary>N, R, W, quorum mode and deadline.</summary>
    public RequestOptions Options { get; set; }

    /// <summary>The key's bytes, if the query has them instead of the path.</summary>
    public byte[]? Key { get; set; }

    /// <summary>The tag of the requested sibling.</summary>
    public string? Sibling { get; set; }

    /// <summary>The requested part of a structured value.</summary>
    public PartQuery? Part { get; set; }

    /// <summary>The response describes the part, and is not just its JSON.</summary>
    public bool IsPage { get; set; }

    /// <summary>The page has the bytes of the plain siblings.</summary>
    public bool WithPlainValues { get; set; }

    /// <summary>The time until the value expires.</summary>
    public TimeSpan? TimeToLive { get; set; }

    /// <summary>Whether the write replaces all values; null for the bucket's setting.</summary>
    public bool? LastWriteWins { get; set; }

    /// <summary>The body is a structured value.</summary>
    public bool MergesJson { get; set; }

    /// <summary>The range, order and limit of a listing or a count, without its bucket.</summary>
    public KeyQuery? Keys { get; set; }

    /// <summary>Its cursor, whose form depends on the order.</summary>
    public string? KeysCursor { get; set; }

    /// <summary>A watch without its bucket and its keys.</summary>
    public WatchQuery? Watch { get; set; }
}
