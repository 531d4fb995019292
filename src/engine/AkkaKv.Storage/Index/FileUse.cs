using System.Runtime.InteropServices;

namespace AkkaKv.Storage.Index;

/// <summary>The bytes of one loop's newest records in each file of the log. Used by the loop's thread.</summary>
internal sealed class FileUse
{
    private readonly Dictionary<uint, long> _bytes = [];
    private readonly Dictionary<uint, long> _inBacklog = [];

    public void Add(uint file, long bytes) => Add(_bytes, file, bytes);

    /// <summary>An entry of a backlog has moved between two files. Null means that it is new, or gone.</summary>
    public void CountInBacklog(uint? before, uint? after)
    {
        Add(_inBacklog, before ?? 0, before is null ? 0 : -1);
        Add(_inBacklog, after ?? 0, after is null ? 0 : 1);
    }

    public bool HasInBacklog(uint file) => _inBacklog.ContainsKey(file);

    public IReadOnlyDictionary<uint, long> Copy() => new Dictionary<uint, long>(_bytes);

    /// <summary>For each file, how many of these records have their entries in a backlog.</summary>
    public IReadOnlyDictionary<uint, long> CopyBacklog() => new Dictionary<uint, long>(_inBacklog);

    private static void Add(Dictionary<uint, long> sums, uint file, long amount)
    {
        if (amount == 0)
            return;
        ref long sum = ref CollectionsMarshal.GetValueRefOrAddDefault(sums, file, out _);
        sum += amount;
        if (sum == 0)
            sums.Remove(file);
    }
}
