using System.Collections.Concurrent;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Index;

/// <summary>
/// The durable facts of a node and the places of their records, in memory because there are few. Any thread may read; the value of a fact
/// is changed only on the loop of the actor that writes it.
/// </summary>
internal sealed class FactTable
{
    public const int NameCharsMax = 200;
    public const int ValueBytesMax = 1 << 20;

    private readonly ConcurrentDictionary<string, Fact> _facts = new(StringComparer.Ordinal);

    /// <summary>Checks the limits of a fact.</summary>
    /// <exception cref="InvariantException">The name or the value exceeds its limits.</exception>
    public static void Require(string name, ReadOnlyMemory<byte> value)
    {
        Invariant.Require(name.Length is > 0 and <= NameCharsMax, "a fact's name has 1 to 200 characters", name.Length);
        Invariant.Require(System.Text.Ascii.IsValid(name), "a fact's name is ASCII", name);
        Invariant.Require(value.Length <= ValueBytesMax, "a fact has at most 1 MiB", value.Length);
    }

    /// <returns>False when the fact does not exist.</returns>
    public bool TryRead(string name, out ReadOnlyMemory<byte> value)
    {
        bool found = _facts.TryGetValue(name, out Fact? fact);
        value = fact?.Value ?? default;
        return found;
    }

    /// <returns>False when the fact does not exist.</returns>
    public bool TryFind(string name, out LogPosition at)
    {
        bool found = _facts.TryGetValue(name, out Fact? fact);
        at = fact?.At ?? default;
        return found;
    }

    /// <summary>The names that begin with the prefix, in ordinal order.</summary>
    public IReadOnlyList<string> NamesOf(string prefix) =>
        [.. _facts.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];

    /// <summary>The facts whose newest records are at certain positions, in ordinal order.</summary>
    public IEnumerable<(string Name, ReadOnlyMemory<byte> Value)> At(Func<LogPosition, bool> isWanted) => _facts
        .Where(fact => isWanted(fact.Value.At))
        .OrderBy(fact => fact.Key, StringComparer.Ordinal)
        .Select(fact => (fact.Key, fact.Value.Value));

    /// <summary>Sets a fact's durable value; an empty value removes the fact.</summary>
    public void Apply(string name, ReadOnlyMemory<byte> value, LogPosition at, int recordBytes)
    {
        if (value.IsEmpty)
            _facts.TryRemove(name, out _);
        else
            _facts[name] = new Fact(value, at, recordBytes);
    }

    /// <summary>Points a fact at the copy of its record, unless a newer one was written since.</summary>
    public void Move(string name, IReadOnlySet<uint> fromFiles, LogPosition to)
    {
        if (_facts.TryGetValue(name, out Fact? fact) && fromFiles.Contains(fact.At.Segment))
            _facts.TryUpdate(name, new Fact(fact.Value, to, fact.RecordBytes), fact);
    }

    /// <summary>Adds the bytes of the newest records to the sum of each file.</summary>
    public void AddTo(Dictionary<uint, long> bytesByFile)
    {
        foreach (Fact fact in _facts.Values)
            bytesByFile[fact.At.Segment] = bytesByFile.GetValueOrDefault(fact.At.Segment) + fact.RecordBytes;
    }

    // A class, because an update compares references.
    private sealed class Fact(ReadOnlyMemory<byte> value, LogPosition at, int recordBytes)
    {
        public ReadOnlyMemory<byte> Value { get; } = value;

        public LogPosition At { get; } = at;

        public int RecordBytes { get; } = recordBytes;
    }
}
