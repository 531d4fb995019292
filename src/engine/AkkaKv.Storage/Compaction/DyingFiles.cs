namespace AkkaKv.Storage.Compaction;

/// <summary>Keeps the compaction away from the records of dead keys and hints whose entries are in a backlog. See ADR 118.</summary>
/// <remarks>Copying such a record takes two reads of the backlog on an event loop, and it usually becomes garbage within minutes.</remarks>
internal sealed class DyingFiles(TimeProvider time)
{
    // Each counts as so many live bytes, so the garbage of large values is still freed at once.
    private const int RecordBytes = 1024;

    // The reaper passes each partition once a minute.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private Dictionary<uint, (long Records, long? FellAt)> _files = [];

    /// <param name="records">For each loop, its records in a backlog by file id.</param>
    public void Observe(IEnumerable<IReadOnlyDictionary<uint, long>> records) => _files = records.SelectMany(static loop => loop)
        .AggregateBy(static one => one.Key, 0L, static (sum, one) => sum + one.Value)
        .ToDictionary(static one => one.Key, one => (one.Value, FellAt(one.Key, one.Value)));

    /// <summary>The bytes that a file counts as needed.</summary>
    public long WeightOf(FileNeed need) => need.LiveBytes
        + Math.Min(Math.Max(0, need.File.Bytes - need.LiveBytes), RecordBytes * _files.GetValueOrDefault(need.File.Name.Id).Records);

    /// <summary>True while these records leave a file. Without any, its compaction needs no lookup in a backlog.</summary>
    public bool IsEmptying(uint file) => _files.GetValueOrDefault(file).FellAt is { } at && time.GetElapsedTime(at) < Patience;

    private long? FellAt(uint file, long records) =>
        _files.GetValueOrDefault(file) is var before && records < before.Records ? time.GetTimestamp() : before.FellAt;
}
