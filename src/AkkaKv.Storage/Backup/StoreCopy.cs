using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>The objects and hints in a copy of one node's store. It needs as much memory as the node's index.</summary>
internal sealed class StoreCopy : IRecordReader, IDisposable
{
    private readonly SegmentTable _files = new();
    private readonly LoopIndex _index;
    private readonly FactTable _facts;
    private readonly PageStore _pages;
    private readonly uint _seed;
    private readonly string _directory;
    private readonly RecordDecryptor? _decryptor;

    /// <exception cref="StoreOpenException">The copy is damaged, or has a newer format.</exception>
    public StoreCopy(IStoreDisk disk, KeyRing? keys)
    {
        using StoppedStore store = StoppedStore.Open(disk, keys);
        if (keys is null && store.NeededKeys is { Count: > 0 } needed)
            throw new EncryptionKeyException($"{disk.Directory} is encrypted with key {string.Join(" and ", needed)}. Add --key-file.");
        _decryptor = keys is null ? null : new RecordDecryptor(store.StoreId, keys.Find);
        _pages = new PageStore(this, new PageOptions { CacheBytes = 16 << 20 });
        LiveRecords live = store.ReadLive();
        (_index, _facts, _seed, _directory) = (live.Index, live.Facts, RecordFormat.StoreSeed(store.StoreId), disk.Directory);
        foreach (LogFileName name in LogLayout.Of(disk).Files)
            _files.Add(LogFile.Open(disk, name, store.StoreId));
    }

    /// <summary>Empty when the node has no such fact.</summary>
    public ReadOnlyMemory<byte> FactOf(string name) => _facts.TryRead(name, out ReadOnlyMemory<byte> value) ? value : default;

    public bool Has(StoreKey key, StoreSpace space) => _index.Of(space).TryFind(key.Bytes.Span, key.Hash, out _, out _);

    public IEnumerable<StoreKey> Keys(StoreSpace space)
    {
        for (long cursor = 0; cursor >= 0;)
        {
            var part = new List<StoreKey>();
            cursor = _index.Of(space).Scan(0, ulong.MaxValue, cursor, part);
            foreach (StoreKey key in part)
                yield return key;
        }
    }

    /// <summary>The object of a key; empty when there is none.</summary>
    /// <exception cref="IOException">The record cannot be read.</exception>
    public SiblingSet Read(StoreKey key)
    {
        ReadOnlyMemory<byte> stored = BytesOf(key, StoreSpace.Objects);
        return SiblingSetCodec.TryDecode(stored, out SiblingSet set) ? set
            : ObjectHead.TryDecode(stored, out _) ? _pages.Read(key) : throw Unreadable(key, StoreSpace.Objects);
    }

    /// <exception cref="IOException">The record cannot be read.</exception>
    public ObjectBundle ReadHint(StoreKey key) =>
        HintCodec.TryDecode(BytesOf(key, StoreSpace.Hints), out HintRecord hint) ? hint.Bundle : throw Unreadable(key, StoreSpace.Hints);

    StoreOutcome IRecordReader.Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        stored = BytesOf(key, space);
        return space != StoreSpace.Pages || !stored.IsEmpty
            ? StoreOutcome.Done
            : throw new IOException($"{_directory} lacks a page of {PageKeys.OwnerOf(key)}. Restore from another backup.");
    }

    public void Dispose()
    {
        _decryptor?.Dispose();
        _files.Dispose();
    }

    /// <exception cref="IOException">The record cannot be read.</exception>
    public ReadOnlyMemory<byte> BytesOf(StoreKey key, StoreSpace space) =>
        space == StoreSpace.Objects && _index.Of(StoreSpace.Pages).Count > 0
            && RecordOf(ObjectPatches.KeyOf(key), StoreSpace.Pages) is { IsEmpty: false } patch
            ? KeptPayload.Patched(RecordOf(key, space), patch)
            : RecordOf(key, space);

    private ReadOnlyMemory<byte> RecordOf(StoreKey key, StoreSpace space)
    {
        if (!_index.Of(space).TryFind(key.Bytes.Span, key.Hash, out LogPosition at, out int recordBytes))
            return default;
        var bytes = new byte[recordBytes];
        return _files.TryRead(at, bytes) && RecordFormat.TryRead(bytes, _seed, at, out RecordView record)
            && RecordDecryptor.TryTakeObject(_decryptor, record, bytes, out Memory<byte> content) ? content : throw Unreadable(key, space);
    }

    private IOException Unreadable(StoreKey key, StoreSpace space)
    {
        _index.Of(space).TryFind(key.Bytes.Span, key.Hash, out LogPosition at, out _);
        return new IOException(
            $"The record at offset {at.Offset} of {Path.Combine(_directory, _files.NameOf(at))} is damaged, or a newer release wrote it.");
    }
}
