using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Inspection;

/// <summary>Replays the records of a log to learn which ones are the newest of their keys, and in which files they are.</summary>
internal sealed class LiveRecords
{
    private readonly LoopIndex _index = new();
    private readonly FactTable _facts = new();
    private readonly Dictionary<(uint File, StoreSpace Space), long> _keys = [];

    public void Apply(FileScan file)
    {
        foreach (ref readonly FoundRecord record in CollectionsMarshal.AsSpan(file.Records))
        {
            ReadOnlyMemory<byte> key = file.KeyOf(record);
            int bytes = RecordFormat.SizeOf(record.KeyBytes, record.ObjectBytes);
            if (record.Type == RecordType.Fact)
                _facts.Apply(Encoding.ASCII.GetString(key.Span), file.ObjectOf(record).ToArray(), record.At, bytes);
            else if (NeededRecords.SpaceOf(record.Type) is { } space)
                Apply(space, key.Span, record, bytes);
        }
    }

    /// <summary>The number of keys whose newest record is in the file.</summary>
    public long KeysIn(uint file, StoreSpace space) => _keys.GetValueOrDefault((file, space));

    /// <summary>The bytes of the newest records, by file.</summary>
    public IReadOnlyDictionary<uint, long> Bytes()
    {
        var bytes = new Dictionary<uint, long>(_index.Files.Copy());
        _facts.AddTo(bytes);
        return bytes;
    }

    private void Apply(StoreSpace space, ReadOnlySpan<byte> key, in FoundRecord record, int bytes)
    {
        KeyIndex index = _index.Of(space);
        if (index.TryFind(key, record.Hash, out LogPosition before, out _))
            CollectionsMarshal.GetValueRefOrAddDefault(_keys, (before.Segment, space), out _)--;
        if (RecordTypes.IsRemoval(record.Type))
        {
            index.Remove(key, record.Hash);
            return;
        }

        index.Put(key, record.Hash, record.At, bytes);
        CollectionsMarshal.GetValueRefOrAddDefault(_keys, (record.At.Segment, space), out _)++;
    }
}
