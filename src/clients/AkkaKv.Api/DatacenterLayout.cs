using System.ComponentModel;
using System.Globalization;

namespace AkkaKv.Api;

/// <summary>The replicas of each key in each datacenter, as in <c>east=3,west=2</c>. Leaders prefer the earlier ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)] // Public only because types of the core have it in their signatures.
public sealed record DatacenterLayout
{
    internal const string NameRule = "1 to 32 of the characters a-z A-Z 0-9 . _ -";
    internal const string Rule = "up to 7 distinct names with their replicas, at most 15 in all, as in east=3,west=2";

    private readonly string _text;

    private DatacenterLayout((string Name, int Replicas)[] entries) =>
        (Entries, _text) = (entries, string.Join(',', entries.Select(static one => $"{one.Name}={one.Replicas}")));

    /// <summary>The datacenters in their order.</summary>
    public IReadOnlyList<(string Name, int Replicas)> Entries { get; }

    /// <summary>The replicas in all datacenters together.</summary>
    public int N => Entries.Sum(static one => one.Replicas);

    /// <summary>Reads a text such as <c>east=3,west=2</c>: up to 7 datacenters, and up to 15 replicas in all.</summary>
    /// <returns>Null for any other text.</returns>
    public static DatacenterLayout? Of(string? text)
    {
        List<(string Name, int Replicas)> entries = [];
        foreach (string entry in (text ?? "").Split(','))
        {
            if (entry.Split('=', StringSplitOptions.TrimEntries) is not [var name, var digits] || !IsName(name) || entries.Count == 7
                || !byte.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out byte replicas) || replicas == 0
                || entries.Exists(one => one.Name == name))
                return null;
            entries.Add((name, replicas));
        }

        return new DatacenterLayout([.. entries]) is { N: <= 15 } layout ? layout : null;
    }

    /// <inheritdoc/>
    public bool Equals(DatacenterLayout? other) => _text == other?._text;

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(_text);

    /// <summary>The text that <see cref="Of"/> reads.</summary>
    public override string ToString() => _text;

    internal static bool IsName(string name) =>
        name.Length is >= 1 and <= 32 && name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '.' or '_' or '-');

    /// <returns>0 for a datacenter that it does not list.</returns>
    internal int ReplicasOf(string? datacenter) => Entries.FirstOrDefault(one => one.Name == datacenter).Replicas;

    /// <summary>The datacenter of the node with this index, where there is a node for each replica in turn, and so on again.</summary>
    public string DatacenterAt(int node) =>
        Entries.SelectMany(static one => Enumerable.Repeat(one.Name, one.Replicas)).ElementAt(node % N);

    /// <returns>Null when no datacenter remains.</returns>
    internal DatacenterLayout? Where(Func<string, bool> remains) =>
        Entries.Where(one => remains(one.Name)).ToArray() is { Length: > 0 } kept ? new(kept) : null;
}
