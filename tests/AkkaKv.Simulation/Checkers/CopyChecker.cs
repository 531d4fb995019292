using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Keeps the copy of a bucket from the events of its history, as a consumer does, and checks each step.</summary>
/// <remarks>A key is checked until a majority of its copies is lost at the same time.</remarks>
internal sealed class CopyChecker
{
    public const string Equal = "a copy that follows a history equals its bucket";
    public const string NeverBack = "the state of a key in a history never goes back";
    public const string Resumes = "a cursor within its history continues without a loss";
    public const string OnlyWatched = "a watch shows no name outside its prefix";
    public const string SeesKeys = "at the newest level, a history reports the keys of a tag one by one";

    private readonly SimWorld _world;
    private readonly WatchQuery _query;
    private readonly KeyCopy[] _keys;

    public CopyChecker(SimWorld world, WatchQuery query)
    {
        (_world, _query) = (world, query);
        _keys = [.. HistoryKeys.KeysOf(query.Bucket!).Where(key => IsWatched(key.Name)).Select(key => new KeyCopy(world, key))];
    }

    public IEnumerable<EntryKey> Keys => _keys.Select(static one => one.Key);

    public bool AreAllIntact => Array.TrueForAll(_keys, static one => one.IsIntact);

    public void Take(KeyEvent one)
    {
        _world.Counts.Add(one.Kind == KeyEventKind.Lost ? RunCount.HistoryLosses : RunCount.HistoryEvents);
        if (one.Listing is not null && _world.Shape is { Formats: FormatScenario.Newest, Upgrades: false })
            _world.Fail(SeesKeys, $"{_query.Bucket} has listed a tag");
        if (one.Listing is { } listing)
            CheckNames([.. listing.Keys, listing.After, listing.Through]);
        else if (one.Key is not null)
            CheckNames([one.Key.Name]);
        foreach (KeyCopy copy in _keys)
        {
            if (one.Kind is KeyEventKind.Lost or KeyEventKind.Emptied)
                copy.Clear();
            else if (copy.Key == one.Key || one.Listing?.Removes(copy.Key) is true)
                Replace(copy, one.Siblings ?? []);
        }
    }

    /// <returns>Null when the copy has no value that has expired by this time.</returns>
    public string? ExpiredBy(DateTimeOffset time) => _keys.Where(copy => copy.Values.Any(value => value.ExpiresAt < time))
        .Select(static copy => $"{copy.Key} has expired, and its copy has {TextOf(copy.Values)}").FirstOrDefault();

    /// <returns>Null when the copy has these values.</returns>
    public string? DifferenceFrom(EntryKey key, IReadOnlyList<Sibling> stored)
    {
        IReadOnlyList<Sibling> held = Array.Find(_keys, one => one.Key == key)!.Values;
        return held.Count == stored.Count && held.Zip(stored, AreSame).All(static isSame => isSame)
            ? null
            : $"{key} has {TextOf(stored)}, and its copy {TextOf(held)}";

        // The tag of a structured value depends on its pages.
        static bool AreSame(Sibling one, Sibling other) => one.OmittedBytes == 0
            ? one.Value.Span.SequenceEqual(other.Value.Span)
            : one.Tag == other.Tag || one.Tag.StartsWith('s');
    }

    private static string TextOf(IEnumerable<Sibling> values) =>
        $"[{string.Join(", ", values.Select(static one => $"{one.Tag}={Encoding.ASCII.GetString(one.Value.Span).Replace(".", "")}"))}]";

    private bool IsWatched(ReadOnlyMemory<byte> name) => name.Span.StartsWith(_query.Prefix.Span);

    private void CheckNames(ReadOnlyMemory<byte>[] names)
    {
        if (!Array.TrueForAll(names, name => name.IsEmpty || IsWatched(name)))
            _world.Fail(OnlyWatched, $"an event has {string.Join(", ", names.Select(static name => Encoding.ASCII.GetString(name.Span)))}");
    }

    private void Replace(KeyCopy copy, IReadOnlyList<Sibling> values)
    {
        // Without the rule 'refuse' a command may run unordered, and then yields to an ordered write.
        bool isOrdinary = copy.Key.Bucket == HistoryKeys.Ordinary, isPlain = copy.Key.NameText.EndsWith("put", StringComparison.Ordinal);
        string? excuse = !copy.IsIntact ? Excuses.LostMajority : isOrdinary && !isPlain && !_world.Shape.Refuses ? Excuses.Unordered : null;
        if (_world.Excuses.Checks("states in histories", excuse) && GoesBack(copy, values))
            _world.Fail(NeverBack, $"{copy.Key} had {TextOf(copy.Values)}, and then {TextOf(values)}");

        // A clock that is set back shows an expired value again.
        copy.Replaced.UnionWith(copy.Values.Where(static one => one.ExpiresAt is null && !one.Tag.StartsWith('s'))
            .Select(static one => one.Tag).Except(values.Select(static one => one.Tag)));
        copy.Values = values;
    }

    private static bool GoesBack(KeyCopy copy, IReadOnlyList<Sibling> values) => (copy.Values, values) switch
    {
        _ when values.Any(value => copy.Replaced.Contains(value.Tag)) => true,
        ([var before], [var after]) when copy.Key.Bucket == HistoryKeys.Strong =>
            long.Parse(after.Tag, CultureInfo.InvariantCulture) < long.Parse(before.Tag, CultureInfo.InvariantCulture),
        ([var before], _) when HistoryKeys.Appended.Contains(copy.Key.NameText) =>
            values is not [var after] || (after.OmittedBytes == 0 && !after.Value.Span.StartsWith(before.Value.Span)),
        _ => false,
    };

    private sealed class KeyCopy(SimWorld world, EntryKey key)
    {
        private readonly StoreKey _stored = StoreKey.Holding(key.Bucket, key.Name.Span);
        private readonly VoterCopies _copies = VoterCopies.OfOrdered(world, StoreKey.Holding(key.Bucket, key.Name.Span));

        public EntryKey Key => key;

        public IReadOnlyList<Sibling> Values { get; set; } = [];

        /// <summary>The tags of the values that later states have replaced.</summary>
        public HashSet<string> Replaced { get; } = [];

        public bool IsIntact
        {
            get
            {
                _copies.Add(world.Ring.Buckets.Current(_stored));
                return _copies.AreIntact;
            }
        }

        public void Clear()
        {
            Values = [];
            Replaced.Clear();
        }
    }
}
