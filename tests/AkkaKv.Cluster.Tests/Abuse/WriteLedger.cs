using System.Collections.Concurrent;

namespace AkkaKv.Cluster.Tests.Abuse;

/// <summary>The outcome of a write as reported to its client.</summary>
internal enum WriteOutcome
{
    /// <summary>Sent and not answered; or the connection broke; or the response reported an unknown outcome.</summary>
    Unknown,

    Acknowledged,

    /// <summary>Refused: the value must never appear.</summary>
    NotAttempted,
}

/// <summary>A context, and the values that the client read with it.</summary>
internal sealed record SeenContext(string? Token, IReadOnlySet<string> Values)
{
    public static SeenContext Nothing { get; } = new(null, new HashSet<string>());
}

/// <summary>A write as its client knows it. Each value is written once, so a value identifies its write.</summary>
/// <param name="Covers">The values that the client read with the context that it sends.</param>
internal sealed record LedgerWrite(string Key, string Value, bool IsDelete, IReadOnlySet<string> Covers)
{
    public WriteOutcome Outcome { get; set; }
}

/// <summary>
/// The model of the store: every write of every client and the values that each client had read. It knows no dots and
/// no version vectors, and decides which sets of siblings are valid.
/// </summary>
internal sealed class WriteLedger
{
    private readonly ConcurrentDictionary<string, LedgerWrite> _writes = new(StringComparer.Ordinal);

    /// <summary>For each value, the writes that cover it.</summary>
    private readonly ConcurrentDictionary<string, ConcurrentBag<LedgerWrite>> _coverers = new(StringComparer.Ordinal);

    public IEnumerable<LedgerWrite> All => _writes.Values;

    /// <summary>Records a write before it is sent.</summary>
    public LedgerWrite Begin(LedgerWrite write)
    {
        _writes.TryAdd(write.Value, write).ShouldBeTrue("each value is written once");
        foreach (string covered in write.Covers)
            _coverers.GetOrAdd(covered, static _ => []).Add(write);
        return write;
    }

    /// <summary>The errors in the result of one read, at any time.</summary>
    public IEnumerable<string> ErrorsOfRead(string key, IReadOnlyCollection<string> values)
    {
        foreach (string value in values)
        {
            if (!_writes.TryGetValue(value, out var write) || write.Key != key || write.IsDelete)
                yield return $"{key}: {value} was never written there";
            else if (write.Outcome == WriteOutcome.NotAttempted)
                yield return $"{key}: {value} was refused, but is returned";
            else if (write.Covers.FirstOrDefault(values.Contains) is { } covered)
                yield return $"{key}: {value} is returned together with {covered}, which it replaces";
        }

        if (values.Distinct(StringComparer.Ordinal).Count() != values.Count)
            yield return $"{key}: a value is returned twice: {string.Join(' ', values)}";
    }

    /// <summary>
    /// Whether an acknowledged value may be missing from a read: only when a write that covers it may have happened.
    /// </summary>
    public bool MayBeGone(string value) =>
        _coverers.TryGetValue(value, out var coverers) && coverers.Any(write => write.Outcome != WriteOutcome.NotAttempted);

    /// <summary>The errors in the final state of a key, when no request is pending.</summary>
    public IEnumerable<string> ErrorsOfEnd(string key, IReadOnlyCollection<string> values)
    {
        foreach (var write in All.Where(write => write.Key == key && write is { Outcome: WriteOutcome.Acknowledged, IsDelete: false }))
        {
            if (!values.Contains(write.Value) && !MayBeGone(write.Value))
                yield return $"{key}: {write.Value} was acknowledged and not replaced, but is lost";
        }

        foreach (string value in values)
        {
            if (_coverers.TryGetValue(value, out var coverers)
                && coverers.FirstOrDefault(write => write.Outcome == WriteOutcome.Acknowledged) is { } replaced)
                yield return $"{key}: {value} was replaced by the acknowledged {replaced.Value}, but is returned again";
        }
    }
}
