using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Serialization;
using AkkaKv.Cli.Output;

namespace AkkaKv.Cli.Load;

/// <summary>
/// The records that were not loaded: one JSON object per line with the reason and the original record.
/// <see cref="FailedFileReader"/> reads it back.
/// </summary>
internal sealed class FailureFile(string path) : IDisposable
{
    private readonly LineFile _file = new("--failed", path);
    private readonly ConcurrentDictionary<string, bool> _keys = new(StringComparer.Ordinal);
    private volatile bool _wasWritten;

    public string Path { get; } = path;

    public bool WasWritten => _wasWritten;

    public void Write(LoadItem item, string outcome, string reason)
    {
        string? record = item.IsCut ? null : Encoding.UTF8.GetString(item.Source.Span);
        string? key = item.MayBeOutdated ? null : item.Key ?? item.LikelyKey;
        _file.Write(JsonText.LineOf(new FailedRecord(item.Line, key, outcome, reason, item.Header, record)));
        _wasWritten = true;
        if (key is not null)
            _keys[key] = true;
    }

    /// <summary>Adds a loaded record if its key is in the file already, so that a load of the file ends with the later value.</summary>
    public void Follow(LoadItem loaded)
    {
        if (_wasWritten && _keys.ContainsKey(loaded.Key!))
            Write(loaded, "loaded", "it replaces an earlier record of its key in this file");
    }

    /// <summary>Removes the records of an earlier load, when this one has no failed records.</summary>
    public void Clear()
    {
        if (!_wasWritten && !_file.IsNew)
            _file.Clear();
    }

    public void Dispose() => _file.Dispose();
}

/// <summary>A line of the file.</summary>
/// <param name="Line">The line on which the record begins in the file that was loaded.</param>
/// <param name="Key">The key whose later records follow in the file; null when it is unknown.</param>
/// <param name="Outcome">malformed, not-attempted, indeterminate or loaded.</param>
/// <param name="Reason">The reason.</param>
/// <param name="Header">The header line of a CSV file; null for JSON Lines.</param>
/// <param name="Record">The original record; null when it was too long.</param>
internal sealed record FailedRecord(long Line, string? Key, string Outcome, string Reason, string? Header, string? Record)
{
    /// <summary>The files of earlier releases have this member.</summary>
    [JsonIgnore]
    public string? RecordBase64 { get; init; }
}
