using System.Collections.Concurrent;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Audit;

/// <summary>Counts audit events, and writes them as JSON Lines. Each class has its own file, so a flood pushes out no other.</summary>
/// <param name="path">The file of the administrative events; null for no files.</param>
public sealed class AuditLog(string? path, TimeProvider clock)
{
    private const long FileBytesMax = 16 << 20;
    private const int RefusalCharsMax = 400;

    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly AuditFile? _changes = path is null ? null : new(path, FileBytesMax);
    private readonly AuditFile? _others = path is null ? null : new(path + ".other", FileBytesMax);
    private readonly AuditFile? _refusals = path is null ? null : new(path + ".refused", FileBytesMax);
    private readonly ConcurrentDictionary<string, long> _refused = new(StringComparer.Ordinal);
    private long _dropped;

    /// <summary>The refusals since the start, by protocol.</summary>
    public IReadOnlyDictionary<string, long> Refusals => _refused;

    /// <summary>The events that are in no file, because its queue was full.</summary>
    public long Dropped => Interlocked.Read(ref _dropped);

    /// <summary>Queues an event, on any thread.</summary>
    /// <returns>Its line.</returns>
    public string Add(AuditEvent entry)
    {
        if (entry.IsRefusal)
            _refused.AddOrUpdate(entry.Source.Protocol, 1, static (_, count) => count + 1);
        string line = new JsonObject
        {
            ["time"] = clock.GetUtcNow().UtcDateTime,
            ["refused"] = entry.IsRefusal,
            ["protocol"] = entry.Source.Protocol,
            ["address"] = entry.Source.Address?.ToString(),
            ["user"] = entry.User,
            ["action"] = Shortened(entry.Action),
            ["detail"] = entry.IsRefusal ? Shortened(entry.Detail) : entry.Detail,
        }.ToJsonString(Readable);
        AuditFile? ofPermitted = entry.IsAdministrative ? _changes : _others;
        if ((entry.IsRefusal ? _refusals : ofPermitted)?.TryAdd(line) == false)
            Interlocked.Increment(ref _dropped);
        return line;
    }

    /// <inheritdoc cref="AuditFile.Flush"/>
    public string? Flush() => Array.Find([_changes?.Flush(), _others?.Flush(), _refusals?.Flush()], static fault => fault is not null);

    private static string Shortened(string text) =>
        text.Length <= RefusalCharsMax ? text : string.Concat(text.EnumerateRunes().Take(RefusalCharsMax)) + "…";
}
