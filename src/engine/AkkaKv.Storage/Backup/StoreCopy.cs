using AkkaKv.Core.Hints;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>The objects and hints in a copy of one node's store. Its memory does not grow with the keys.</summary>
internal sealed class StoreCopy : IRecordReader, IDisposable
{
    private readonly SegmentTable _files = new();
    private readonly CopyIndex _index;
    private readonly Dictionary<string, byte[]> _facts;
    private readonly PageStore _pages;
    private readonly uint _seed;
    private readonly string _directory;
    private readonly RecordDecryptor? _decryptor;

    // A listing reads a record for its key, and its caller then asks for the object.
    private (CopyEntry Entry, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Content) _last;

    /// <exception cref="StoreOpenException">The copy is damaged, or has a newer format.</exception>
    public StoreCopy(IStoreDisk disk, KeyRing? keys)
    {
        using StoppedStore store = StoppedStore.Open(disk, keys);
        if (keys is null && store.NeededKeys is { Count: > 0 } needed)
            throw new EncryptionKeyException($"{disk.Directory} is encrypted with key {string.Join(" and ", needed)}. Add --key-file.");
        store.RequireAllFiles();
        _decryptor = keys is null ? null : new RecordDecryptor(store.StoreId, keys.Find);
        _pages = new PageStore(this, new PageOptions { CacheBytes = 16 << 20 });
        var scan = new CopyScan(store, _decryptor);
        (_facts, _seed, _directory) = (scan.Facts, RecordFormat.StoreSeed(store.StoreId), disk.Directory);
        try
        {
            foreach (LogFileName name in LogLayout.Of(disk).Files)
                _files.Add(LogFile.Open(disk, name, store.StoreId));
            _index = new CopyIndex(scan.Read(_files.Files));
            if (_index.Entries.FirstOrDefault(static entry => entry.IsAltered) is { IsAltered: true } altered)
                throw store.Altered(_files.Files[altered.File].Name, altered.Offset);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The objects and the hints, in the order of their <see cref="KeyPrint"/>.</summary>
    public IEnumerable<CopyEntry> Entries => _index.Entries.Where(static entry => entry.Kind <= CopyKind.Hint);

    /// <summary>The keys of the replicated logs' records.</summary>
    public IEnumerable<StoreKey> LogKeys => _index.Entries.Where(static entry => entry.Kind == CopyKind.Entry).Select(KeyOf);

    public static CopyKind KindOf(StoreSpace space) => space switch
    {
        StoreSpace.Objects => CopyKind.Object,
        StoreSpace.Hints => CopyKind.Hint,
        StoreSpace.Pages => CopyKind.Page,
        _ => CopyKind.Entry,
    };

    /// <summary>Empty when the node has no such fact.</summary>
    public ReadOnlyMemory<byte> FactOf(string name) => _facts.GetValueOrDefault(name);

    public CopyEntry? Find(KeyPrint key, CopyKind kind) => _index.Find(key, kind);

    public StoreKey KeyOf(CopyEntry entry) => StoreKey.OfStored(RecordOf(entry).Key.ToArray());

    /// <exception cref="IOException">The record cannot be read.</exception>
    public ReadOnlyMemory<byte> ContentOf(CopyEntry entry) => RecordOf(entry).Content;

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

    /// <returns>Empty when there is none.</returns>
    public ReadOnlyMemory<byte> ReadLog(StoreKey key) => BytesOf(key, StoreSpace.Entries);

    /// <returns>Null unless this node's record names the draft. Another node may have freed some of its pages.</returns>
    public SiblingSet? ReadDraft(StoreKey key, ObjectHead draft) =>
        Intent.DraftDigestOf(RegisterState.IntentOf(key, Read(key))) == draft.Digest
        && !BytesOf(PageKeys.AnchorOf(key, draft.Digest), StoreSpace.Pages).IsEmpty
            ? _pages.ReadDraft(key, draft)
            : null;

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
        _index?.Dispose();
        _files.Dispose();
    }

    private ReadOnlyMemory<byte> BytesOf(StoreKey key, StoreSpace space)
    {
        var print = KeyPrint.Of(key.Span);
        if (Find(print, KindOf(space)) is not { } entry)
            return default;
        return space == StoreSpace.Objects && Find(print, CopyKind.Patch) is { } patch
            ? KeptPayload.Patched(ContentOf(entry), ContentOf(patch))
            : ContentOf(entry);
    }

    private (CopyEntry Entry, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Content) RecordOf(CopyEntry entry)
    {
        if (entry == _last.Entry)
            return _last;
        (var bytes, var at) = (new byte[entry.Bytes], new LogPosition(_files.Files[entry.File].Name.Id, entry.Offset));
        return _files.TryRead(at, bytes) && RecordFormat.TryRead(bytes, _seed, at, out RecordView record)
            && RecordDecryptor.TryTakeObject(_decryptor, record, bytes, out Memory<byte> content)
            ? _last = (entry, bytes.AsMemory(RecordFormat.HeaderBytes, record.Key.Length), content)
            : throw Unreadable(entry);
    }

    private IOException Unreadable(StoreKey key, StoreSpace space) => Unreadable(Find(KeyPrint.Of(key.Span), KindOf(space))!.Value);

    private IOException Unreadable(CopyEntry entry)
    {
        string path = Path.Combine(_directory, _files.Files[entry.File].Name.ToString());
        return new IOException($"The record at offset {entry.Offset} of {path} is damaged, or a newer release wrote it.");
    }
}
