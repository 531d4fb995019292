using System.Globalization;

namespace AkkaKv.Simulation.World;

/// <summary>Counts what the checkers have checked, and what they have left out because no promise covered it.</summary>
public sealed class Excuses
{
    internal const string LostMajority = "a majority of the copies was lost";
    internal const string LostCopies = "too many copies were lost";
    internal const string Unordered = "a write was accepted without an order";
    internal const string NoOrder = "too few members, or no founding";
    internal const string Crowded = "tiny queues refuse requests";

    private readonly Dictionary<(string Subject, string? Excuse), long> _counts = [];

    /// <param name="excuse">Null counts those that were checked.</param>
    public long CountOf(string subject, string? excuse = null) => _counts.GetValueOrDefault((subject, excuse));

    /// <summary>Counts one key, request or run.</summary>
    /// <returns>True without an excuse.</returns>
    internal bool Checks(string subject, string? excuse)
    {
        _counts[(subject, excuse)] = CountOf(subject, excuse) + 1;
        return excuse is null;
    }

    internal void Add(Excuses other)
    {
        foreach (((string subject, string? excuse), long count) in other._counts)
            _counts[(subject, excuse)] = CountOf(subject, excuse) + count;
    }

    internal IEnumerable<string> Lines()
    {
        foreach (string subject in _counts.Keys.Select(static one => one.Subject).Distinct().Order(StringComparer.Ordinal))
        {
            string?[] excuses = [.. _counts.Keys.Where(one => one.Subject == subject).Select(static one => one.Excuse)];
            long all = excuses.Sum(excuse => CountOf(subject, excuse));
            IEnumerable<string> shares = excuses.OfType<string>().Order(StringComparer.Ordinal).Select(excuse =>
                string.Create(CultureInfo.InvariantCulture, $"{100.0 * CountOf(subject, excuse) / all:0.0} % ({excuse})"));
            yield return $"of {all} {subject}: {string.Join(", ", shares.DefaultIfEmpty("none"))}";
        }
    }
}
