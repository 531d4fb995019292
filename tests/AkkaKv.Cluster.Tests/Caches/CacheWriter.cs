using System.Globalization;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Caches;

/// <summary>Writes its own keys as fast as one connection can, and checks that each read finds the last value or none.</summary>
internal sealed class CacheWriter(int id, int valueBytes)
{
    private const int PipelineKeys = 100;
    private const int VersionDigits = 8;

    private readonly Random _random = new(id);
    private readonly string _padding = new('v', valueBytes - VersionDigits);

    // For each key, its last acknowledged version. A later write with an unknown outcome may show too.
    private readonly List<int> _versions = [];

    // No read may find these.
    private readonly HashSet<(int Key, int Version)> _overtaken = [];
    private int _lastVersion;
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    public int Hits { get; private set; }

    public int Misses { get; private set; }

    /// <summary>The replies to writes that were not OK.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Whether a write was refused to keep the order of its pipeline.</summary>
    public static bool IsOvertaken(string reply) => reply.StartsWith("-TRYAGAIN", StringComparison.Ordinal)
        && reply.Contains("a later one of the pipeline may have run", StringComparison.Ordinal);

    /// <summary>Sends mostly new keys, and writes and reads some earlier ones.</summary>
    public void RunPipeline(RawClient redis)
    {
        int known = _versions.Count, version = ++_lastVersion;
        int[] written = [.. Enumerable.Range(known, PipelineKeys), .. Earlier(known)];
        _versions.AddRange(new int[PipelineKeys]);
        string value = $"{version:d8}{_padding}";
        string[] replies = redis.Pipeline([.. written.Select(key => $"set {NameOf(key)} {value}")]);
        foreach ((int key, string reply) in written.Zip(replies))
        {
            if (reply == "+OK")
                _versions[key] = version;
            else
                Errors.Add(reply);
        }

        // A pipeline may write a key twice.
        _overtaken.UnionWith(written.Except(written.Where((_, at) => !IsOvertaken(replies[at]))).Select(key => (key, version)));
        Interlocked.Add(ref _bytes, (long)PipelineKeys * valueBytes);
        Read(redis, Earlier(known));
    }

    public void ReadAll(RawClient redis)
    {
        foreach (int[] keys in Enumerable.Range(0, _versions.Count).Chunk(1000))
            Read(redis, keys);
    }

    private string NameOf(int key) => $"w{id}:{key}";

    // Recent keys are likelier, so that there are both hits and misses.
    private int[] Earlier(int known) =>
        [.. Enumerable.Range(0, Math.Min(known, 10)).Select(_ => known - 1 - (int)(Math.Pow(_random.NextDouble(), 3) * known))];

    private void Read(RawClient redis, int[] keys)
    {
        foreach ((int key, string reply) in keys.Zip(keys is [] ? [] : redis.Pipeline([.. keys.Select(key => $"get {NameOf(key)}")])))
        {
            if (reply == "$-1")
            {
                Misses++;
            }
            else if (reply[0] == '$')
            {
                int version = int.Parse(reply.AsSpan(1, VersionDigits), CultureInfo.InvariantCulture);
                version.ShouldBeGreaterThanOrEqualTo(_versions[key], NameOf(key));
                _overtaken.Contains((key, version)).ShouldBeFalse($"{NameOf(key)} has the value of a refused write");
                Hits++;
            }
        }
    }
}
