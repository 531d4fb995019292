using System.Buffers.Binary;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Inspection;

/// <summary>
/// The data directory of a stopped node, for inspection. It is not changed, and no node can start in it until this is disposed. Damaged
/// files are read as far as possible.
/// </summary>
public sealed class StoppedStore : IDisposable
{
    private readonly IStoreDisk _disk;
    private readonly IDisposable _held;
    private readonly List<StoreDamage> _damage = [];
    private readonly Dictionary<string, byte[]> _facts = new(StringComparer.Ordinal);
    private readonly IReadOnlyList<LogFileName> _files;
    private readonly LogPosition _synced;
    private readonly RecordDecryptor? _decryptor;
    private KeyUse? _keyUse;
    private byte[] _image = [];

    private StoppedStore(IStoreDisk disk, IDisposable held, KeyRing? keys)
    {
        (_disk, _held) = (disk, held);
        _files = FindFiles();
        StoreId = ReadStoreId();
        if (_keyUse is not null)
            keys?.Require(_keyUse, disk.Directory);
        // Without a manifest the keys cannot be checked before they are tried.
        _decryptor = keys is null ? null : new RecordDecryptor(StoreId, keys.Find);
        _synced = SyncedMark.Read(disk, StoreId);
        if (_files.Count > 0 && _synced.Segment > _files[^1].Last)
            _damage.Add(new StoreDamage(PathOf(LogFileName.Segment(_synced.Segment).ToString()), 0, "the file is missing"));
    }

    /// <summary>The ids of the keys that the values need; none for a plain directory.</summary>
    public IReadOnlyList<string> NeededKeys => [.. _keyUse?.Needed.Select(EncryptionKey.TextOf) ?? []];

    internal ulong StoreId { get; }

    /// <summary>The ids of the keys that a directory needs, also while its node runs; none for a plain directory.</summary>
    /// <exception cref="StoreOpenException">The manifest is damaged, or has a newer format.</exception>
    /// <exception cref="IOException">The manifest cannot be read.</exception>
    public static IReadOnlyList<ulong> KeysNeededIn(string directory) => [.. Manifest.Load(new ReadOnlyDisk(directory)).Keys?.Needed ?? []];

    /// <param name="keys">With them, encrypted records are authenticated and decrypted. Checksums need no key.</param>
    /// <exception cref="EncryptionKeyException">Keys were given, and one is missing.</exception>
    /// <exception cref="StoreOpenException">The directory is in use, has a newer format, or holds no store.</exception>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public static StoppedStore Open(string directory, KeyRing? keys = null)
    {
        var disk = new ReadOnlyDisk(directory);
        if (!Directory.Exists(disk.Directory) || !disk.List().Any(IsOfStore))
            throw new StoreOpenException($"{disk.Directory} holds no store. Give the data directory of a node.");
        return Open(disk, keys);
    }

    /// <inheritdoc cref="Open(string, KeyRing)"/>
    public static StoppedStore Open(IStoreDisk disk, KeyRing? keys = null)
    {
        IDisposable held = disk.Lock();
        try
        {
            return new StoppedStore(disk, held, keys);
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>Verifies every checksum of every file.</summary>
    public StoreCheck Check()
    {
        List<StoreDamage> damage = [.. _damage];
        StoreDamage? unfinished = null;
        long records = 0;
        long bytes = 0;
        foreach (LogFileName name in _files)
        {
            FileScan file = Scan(name, damage);
            unfinished ??= file.Unfinished;
            records += file.Records.Count;
            bytes += LengthOf(name.ToString()) + CheckIndex(name, damage);
            foreach (FoundRecord fact in file.Records.Where(static record => record.Type == RecordType.Fact))
                _facts[Encoding.ASCII.GetString(file.KeyOf(fact).Span)] = file.ObjectOf(fact).ToArray();
        }

        return new StoreCheck(records, bytes, damage, unfinished);
    }

    /// <summary>The newest value that <see cref="Check"/> has found; empty for none.</summary>
    public ReadOnlyMemory<byte> FactOf(string name) => _facts.GetValueOrDefault(name);

    /// <summary>How much of each file is still needed.</summary>
    /// <param name="damaged">Receives the damaged places, whose records are missing in the figures.</param>
    public IReadOnlyList<StoreFileUse> Use(Action<StoreDamage> damaged)
    {
        var live = new LiveRecords();
        var used = new Dictionary<uint, long>();
        foreach (LogFileName name in _files)
        {
            FileScan file = ScanAndReport(name, damaged);
            live.Apply(file);
            used[name.Id] = file.Records.Sum(static record => (long)RecordFormat.SizeOf(record.KeyBytes, record.ObjectBytes));
        }

        IReadOnlyDictionary<uint, long> liveBytes = live.Bytes();
        return
        [
            .. _files.Select(name => new StoreFileUse(
                name.ToString(),
                LengthOf(name.ToString()),
                live.KeysIn(name.Id, StoreSpace.Objects),
                live.KeysIn(name.Id, StoreSpace.Hints),
                liveBytes.GetValueOrDefault(name.Id),
                used[name.Id] - liveBytes.GetValueOrDefault(name.Id))),
        ];
    }

    /// <summary>All valid records, in the order of the log. A record is valid until the next one is taken.</summary>
    /// <param name="damaged">Receives the damaged places.</param>
    public IEnumerable<StoredRecord> Records(Action<StoreDamage> damaged)
    {
        foreach (LogFileName name in _files)
        {
            FileScan file = ScanAndReport(name, damaged);
            foreach (FoundRecord record in file.Records)
                yield return Describe(name, file, record);
        }
    }

    public void Dispose()
    {
        _decryptor?.Dispose();
        _held.Dispose();
    }

    /// <exception cref="StoreOpenException">The manifest or a file of the log is missing.</exception>
    internal void RequireAllFiles()
    {
        if (_damage is [var first, ..])
            throw Refusal(first);
    }

    /// <summary>A reader of a file has found no valid record at an offset.</summary>
    /// <exception cref="StoreOpenException">That is damage, and not the end of the log.</exception>
    internal void RequireEndAt(LogFileName name, uint offset)
    {
        // The log of a backup ends exactly at its mark. Any other case needs the whole file in memory.
        if (name == _files[^1] && new LogPosition(name.Id, offset) == _synced)
            return;
        List<StoreDamage> found = [];
        if (ScanChecksums(name, found).Records is [.., var last] && last.At.Offset >= offset)
            found.Add(new StoreDamage(PathOf(name.ToString()), offset, "the record could not be read"));
        if (found is [var first, ..])
            throw Refusal(first);
    }

    internal StoreOpenException Altered(LogFileName name, uint offset) => Refusal(Alteration(name, offset));

    private static StoreOpenException Refusal(StoreDamage damage) => new(damage.ToString()) { Damage = damage };

    private string PathOf(string name) => Path.Combine(_disk.Directory, name);

    private static bool IsOfStore(string name) => name == Manifest.FileName || LogFileName.TryParse(name, out _);

    private StoredRecord Describe(LogFileName name, FileScan file, in FoundRecord record)
    {
        ReadOnlyMemory<byte> key = file.KeyOf(record);
        string? bucket = null;
        if (NeededRecords.SpaceOf(record.Type) is not null && StoreKey.TryRead(key, out StoreKey? read))
            (bucket, key) = (read!.Bucket, read.Name);
        return TryDecrypt(file, record, out Memory<byte> plain)
            ? new StoredRecord(name.ToString(), record.At.Offset, TextOf(RecordTypes.PlainOf(record.Type)), bucket, key, plain)
            : new StoredRecord(name.ToString(), record.At.Offset, TextOf(record.Type), bucket, key, file.ObjectOf(record));
    }

    private bool TryDecrypt(FileScan file, in FoundRecord record, out Memory<byte> plain)
    {
        plain = default;
        if (_decryptor is null || !RecordTypes.IsEncrypted(record.Type))
            return false;
        plain = file.ObjectOf(record).ToArray();
        return _decryptor.TryDecrypt(record.Type, file.KeyOf(record).Span, ref plain);
    }

    private IEnumerable<FoundRecord> AlteredIn(FileScan file) =>
        _decryptor is null ? [] : file.Records.Where(record => RecordTypes.IsEncrypted(record.Type) && !TryDecrypt(file, record, out _));

    private StoreDamage Alteration(LogFileName name, uint offset) =>
        new(PathOf(name.ToString()), offset, "the record fails its authentication");

    private static string TextOf(RecordType type) =>
        type is > RecordType.None and <= RecordTypes.Newest ? EnumText.Of(type) : $"type-{(byte)type}";

    // Files that a compacted one has replaced are no part of the log.
    private IReadOnlyList<LogFileName> FindFiles()
    {
        try
        {
            return LogLayout.Of(_disk).Files;
        }
        catch (StoreOpenException failure) when (failure.Damage is { } damage)
        {
            _damage.Add(damage);
            return [.. LogLayout.FilesOn(_disk).OrderBy(static file => (file.First, file.Last, file.Id))];
        }
    }

    // Every file of the log begins with the store's id too, so the log can be read without a manifest.
    private ulong ReadStoreId()
    {
        try
        {
            if (_disk.Exists(Manifest.FileName))
            {
                Manifest manifest = Manifest.Load(_disk);
                _keyUse = manifest.Keys;
                return manifest.StoreId;
            }

            _damage.Add(new StoreDamage(PathOf(Manifest.FileName), 0, "the manifest is missing"));
        }
        catch (StoreOpenException failure) when (failure.Damage is { } damage)
        {
            _damage.Add(damage);
        }

        if (_files.Count == 0)
            return 0;
        Span<byte> header = stackalloc byte[SegmentHeader.Bytes];
        using IStoreFile first = _disk.Open(_files[0].ToString());
        first.ReadAt(0, header);
        return BinaryPrimitives.ReadUInt64LittleEndian(header[16..]);
    }

    private FileScan ScanAndReport(LogFileName name, Action<StoreDamage> damaged)
    {
        var damage = new List<StoreDamage>();
        FileScan file = Scan(name, damage);
        damage.ForEach(damaged);
        return file;
    }

    private FileScan Scan(LogFileName name, List<StoreDamage> damage)
    {
        FileScan file = ScanChecksums(name, damage);
        damage.AddRange(AlteredIn(file).Select(record => Alteration(name, record.At.Offset)));
        return file;
    }

    private FileScan ScanChecksums(LogFileName name, List<StoreDamage> damage)
    {
        ReadOnlyMemory<byte> image = Read(name.ToString());
        try
        {
            SegmentHeader.Read(image.Span, image.Length, _disk, name, StoreId);
        }
        catch (StoreOpenException failure) when (failure.Damage is { } inHeader)
        {
            damage.Add(inHeader);
        }

        var scan = new FileScan(
            image,
            name,
            PathOf(name.ToString()),
            RecordFormat.StoreSeed(StoreId),
            !name.IsCompacted && !HasLaterRecords(name),
            _synced);
        scan.Run();
        damage.AddRange(scan.Damage);
        return scan;
    }

    private bool HasLaterRecords(LogFileName name)
    {
        Span<byte> first = stackalloc byte[RecordFormat.EmptyRecordBytes];
        foreach (LogFileName later in _files)
        {
            if (later.First <= name.Last)
                continue;
            using IStoreFile file = _disk.Open(later.ToString());
            int read = file.ReadAt(SegmentHeader.Bytes, first);
            if (first[..read].IndexOfAnyExcept((byte)0) >= 0)
                return true;
        }

        return false;
    }

    private long CheckIndex(LogFileName name, List<StoreDamage> damage)
    {
        string index = IndexHeader.FileNameOf(name);
        if (!_disk.Exists(index))
            return 0;
        Span<byte> data = stackalloc byte[SegmentHeader.Bytes];
        using (IStoreFile file = _disk.Open(name.ToString()))
            file.ReadAt(0, data);
        ReadOnlyMemory<byte> content = Read(index);
        if (!IndexHeader.IsValid(content.Span, data))
            damage.Add(new StoreDamage(
                PathOf(index), 0, "the index is damaged or belongs to another file; the next start reads the data file instead"));
        return content.Length;
    }

    private ReadOnlyMemory<byte> Read(string name)
    {
        using IStoreFile file = _disk.Open(name);
        int length = checked((int)file.Length);
        if (_image.Length < length)
            _image = new byte[length];
        return _image.AsMemory(0, file.ReadAt(0, _image.AsSpan(0, length)));
    }

    private long LengthOf(string name)
    {
        using IStoreFile file = _disk.Open(name);
        return file.Length;
    }
}
