namespace AkkaKv.Cli.Load;

/// <summary>One record of the file, or the reason why it is malformed.</summary>
/// <param name="Line">The line it starts on, from 1.</param>
/// <param name="Key">The key; null when the record is malformed.</param>
/// <param name="Value">The bytes to store.</param>
/// <param name="Source">The record as it is in the file.</param>
/// <param name="Problem">The reason why it cannot be loaded; null when it can.</param>
internal sealed record LoadItem(long Line, string? Key, ReadOnlyMemory<byte> Value, ReadOnlyMemory<byte> Source, string? Problem)
{
    /// <summary>The header line of a CSV file, which names the fields of the record; null for JSON Lines.</summary>
    public string? Header { get; init; }

    /// <summary>True when the record is too long, and <see cref="Source"/> does not hold all of it.</summary>
    public bool IsCut { get; init; }

    /// <summary>The key that a malformed record seems to have; null when that cannot be told.</summary>
    public string? LikelyKey { get; init; }

    /// <summary>It has failed in an earlier load, which did not know this key. So that load may have stored a later record of it.</summary>
    public bool MayBeOutdated { get; init; }

    public static LoadItem Malformed(long line, ReadOnlyMemory<byte> source, string problem) => new(line, null, default, source, problem);

    public static LoadItem TooLong(long line, string problem) => new(line, null, default, default, problem) { IsCut = true };
}
