using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// Opens a data directory: locks it; creates or checks the manifest; reads the log; renews the writer id if dots may
/// have been lost; records the start of a session. The order ensures that a directory opens again after a crash at any
/// point.
/// </summary>
internal sealed class LogOpening : IDisposable
{
    // Reserved for the store; actors use other names.
    private const string VoterFact = "store/voter";
    private const string CrashesFact = "store/crashes";

    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly IStoreDisk _disk;
    private readonly StoreOptions _options;
    private readonly Func<ulong, int> _loopOfHash;
    private readonly LoopIndex[] _indexes;
    private readonly IndexLoader _loader;
    private readonly FactTable _facts = new();
    private readonly TimeMarks _marks = new();
    private BacklogRebuild? _backlog;
    private long _reportedAt;
    private ulong _dotsInUse;
    private SessionRecord? _lastSession;
    private bool _closedCleanly = true;
    private bool _listsKeys;

    private LogOpening(IStoreDisk disk, StoreOptions options, int loops, Func<ulong, int> loopOfHash)
    {
        Invariant.Require(loops is > 0 and <= ushort.MaxValue, "a store has 1 to 65,535 loops", loops);
        (_disk, _options, _loopOfHash) = (disk, options, loopOfHash);
        _indexes =
        [
            .. Enumerable.Range(0, loops).Select(_ => new LoopIndex(options.Partitions, false, options.CacheBytesMax / loops)
            {
                LargeCache = new(options.LargeCacheBytesMax / loops, isForLarge: true),
                Clock = { Marks = _marks },
            }),
        ];
        _loader = new IndexLoader(_indexes, options.WorkBytesMax);
    }

    /// <exception cref="StoreOpenException">The directory cannot be opened; see that type.</exception>
    public static OpenedLog Run(IStoreDisk disk, StoreOptions options, int loops, Func<ulong, int> loopOfHash)
    {
        using var opening = new LogOpening(disk, options, loops, loopOfHash);
        return opening.Run();
    }

    public void Dispose()
    {
        _loader.Dispose();
        _backlog?.Dispose();
    }

    private OpenedLog Run()
    {
        _options.Validate();
        _reportedAt = _options.Time.GetTimestamp();
        IDisposable? held = null;
        var segments = new SegmentTable();
        try
        {
            if (_disk.Exists(StoreCheckpoint.MarkerName))
                throw StoreErrors.Backup(_disk.Directory);
            held = _disk.Lock();
            return Open(held, segments);
        }
        catch (Exception failure)
        {
            segments.Dispose();
            Array.ForEach(_indexes, static index => index.CloseBacklogs());
            held?.Dispose();
            if (failure.GetBaseException() is OutOfMemoryException or AggregateException { InnerException: OutOfMemoryException })
            {
                Array.Clear(_indexes);
                throw new StoreOpenException(
                    $"The keys of {_disk.Directory} do not fit in the memory of this process. Start it with more memory.", failure);
            }

            if (failure is EncryptionKeyException)
                throw new StoreOpenException(failure.Message, failure);
            if (failure is IOException)
                throw new StoreOpenException($"Data directory {_disk.Directory} cannot be opened: {failure.Message}. " +
                "Check that it is readable, writable and not full.", failure);
            throw;
        }
    }

    private OpenedLog Open(IDisposable held, SegmentTable segments)
    {
        KeyRing? keys = _options.Encryption?.ReadKeys();
        Manifest manifest = _disk.Exists(Manifest.FileName) ? Manifest.Load(_disk) : Create(keys);
        manifest.RequireOwner(_disk.Directory, _options.Node, _options.Cluster);
        RequireKeys(manifest, keys);
        _backlog = new BacklogRebuild(_options, segments, manifest.StoreId, keys);
        _backlog.Begin(_disk, _indexes);
        using var recovery = new LogRecovery(_disk, manifest.StoreId, segments, Take, Report)
        {
            FreedSliceBytes = _options.FreedSliceBytes,
        };
        LogTail tail = recovery.Run();
        _loader.Finish(_options.Partitions);
        if (_options.FencesEarlierReleases)
            manifest = Fence(manifest, segments);
        if (keys is not null)
            manifest = BeginEncrypting(manifest, keys, segments);
        DirectoryRecord? kept = KeptRecord();
        string? renewedBecause = kept is null ? ReasonToRenew() : "the data directory has gone back in time, and lacks newer writes";
        if (renewedBecause is not null)
        {
            manifest = manifest with { WriterId = DrawId() };
            Save(manifest, segments);
        }

        bool hasVoted = _facts.TryRead(RecoveryActor.FactName, out ReadOnlyMemory<byte> caughtUp);
        bool mayLackVotes = kept is not null || (hasVoted && OriginFile.IsCopied(_disk));
        bool predatesVotes = !hasVoted && !_options.RenewWriter && FirstRelease.HasWrittenLast(_disk, _facts);
        var engine = new LogEngine(_disk, _options.SegmentBytes, segments, tail);
        var session = new SessionRecord(manifest.WriterId, _options.Time.GetUtcNow().ToUnixTimeMilliseconds(), _options.Durability);
        BeginSession(engine, session);
        if (_options.RenewWriter)
            RenewVoter(engine);
        if (mayLackVotes || (hasVoted && renewedBecause is not null))
            NoteLoss(engine, mayLackVotes ? Completeness.Refilling : Completeness.Doubtful);
        if (mayLackVotes)
            AppendFact(engine, RecoveryActor.FactName, []);
        else if (hasVoted && renewedBecause is not null)
            AppendFact(engine, RecoveryActor.FactName, RecoveryActor.AfterUnsyncedWrites(caughtUp.Span));
        else if (predatesVotes)
            AppendFact(engine, RecoveryActor.FactName, RecoveryActor.FactOf(VoterIdOf(manifest)));
        if (kept is not null)
            AppendFact(engine, DirectoryRecord.FactName, DirectoryCodec.Encode(kept with { Stage = DirectoryStage.CatchingUp }).ToArray());
        ulong sinceCrash = CountCrash(engine);
        engine.Sync();
        OriginFile.Renew(_disk);
        var identity = new StoreIdentity(
            manifest.WriterId, manifest.StoreId, _disk.Directory, manifest.Node, manifest.Cluster,
            DateTimeOffset.FromUnixTimeMilliseconds(manifest.CreatedUnixMillis), renewedBecause)
        {
            VoterId = VoterIdOf(manifest),
        };
        var manifestFile = ManifestFile.Open(_disk, manifest);
        return new OpenedLog(held, _disk, manifestFile, engine, identity, session, _indexes, _facts, _dotsInUse, tail.CutBytes)
        {
            Marks = _marks,
            SinceCrash = _options.Durability == Durability.Always ? sinceCrash : 0,
            Encryption = keys is null ? null : new StoreEncryption(_disk, manifestFile, keys, _options.Encryption!),
        };
    }

    // The end comes first, because a crash may keep only a part of these records.
    private void BeginSession(LogEngine engine, SessionRecord session)
    {
        foreach ((string name, byte[] value) in _lastSession is { } last ? SessionEnds.Closing(_facts, last, engine.Tail) : [])
            AppendFact(engine, name, value);
        engine.Append(RecordType.Opened, default, session.ToBytes());
    }

    private ulong VoterIdOf(Manifest manifest) =>
        _facts.TryRead(VoterFact, out ReadOnlyMemory<byte> voter) ? BinaryPrimitives.ReadUInt64LittleEndian(voter.Span) : manifest.StoreId;

    private DirectoryRecord? KeptRecord() => _facts.TryRead(DirectoryRecord.FactName, out ReadOnlyMemory<byte> stored)
        && DirectoryCodec.DecodeRecord(stored) is { Stage: DirectoryStage.ToKeep } record ? record : null;

    // Before the log is read, so that a missing key is never taken for damage and the refusal changes nothing.
    private void RequireKeys(Manifest manifest, KeyRing? keys)
    {
        if (manifest.Keys is not { } use)
            return;
        if (keys is null)
            throw StoreErrors.Encrypted(_disk.Directory);
        keys.Require(use, _disk.Directory);
        _listsKeys = true;
    }

    private Manifest Fence(Manifest manifest, SegmentTable segments)
    {
        if (manifest.FormatVersion >= Manifest.FencedVersion)
            return manifest;
        Manifest fenced = manifest with { FormatVersion = Manifest.FencedVersion };
        Save(fenced, segments);
        return fenced;
    }

    // A newer current key is left to the rotation, because an encrypted store must open on a full disk too.
    private Manifest BeginEncrypting(Manifest manifest, KeyRing keys, SegmentTable segments)
    {
        if (manifest.Keys is not null)
        {
            // The last process may have ended before this list of keys was durable.
            _disk.SyncDirectory();
            return manifest;
        }

        Manifest encrypted = manifest with { Keys = KeyUse.OfPlainStore(keys.Current.Id) };
        Save(encrypted, segments);
        return encrypted;
    }

    // A full disk may have no space even for the manifest. An index is the one file that the store can do without.
    private void Save(Manifest manifest, SegmentTable segments)
    {
        try
        {
            manifest.Save(_disk);
        }
        catch (DiskFullException) when (segments.Files.FirstOrDefault(file => file.IndexBytes > 0) is { } indexed)
        {
            _disk.Delete(IndexHeader.FileNameOf(indexed.Name));
            indexed.IndexBytes = 0;
            manifest.Save(_disk);
        }
    }

    // The manifest is written last and makes the directory a store. If it were written first, a store that lost its
    // segments would look unused and would issue its dots a second time.
    private Manifest Create(KeyRing? keys)
    {
        RequireNothingToLose();
        ulong storeId = DrawId();
        new NextSegment(_disk, storeId).Take(1, _options.SegmentBytes, 0).File.Dispose();
        var manifest = new Manifest(storeId, DrawId(), _options.Time.GetUtcNow().ToUnixTimeMilliseconds(), _options.Node, _options.Cluster)
        {
            Keys = keys is null ? null : KeyUse.OfEmptyStore(keys.Current.Id),
        };
        manifest.Save(_disk);
        return manifest;
    }

    // Without a manifest the directory may hold only the empty first segment of an interrupted creation.
    private void RequireNothingToLose()
    {
        foreach (string name in _disk.List())
        {
            if (LogFileName.TryParse(name, out LogFileName file) && (file != LogFileName.Segment(1) || HoldsRecords(name)))
            {
                string manifest = Path.Combine(_disk.Directory, Manifest.FileName);
                throw StoreErrors.Corrupt(manifest, 0, $"the manifest is missing, but the directory holds {name}");
            }
        }

        string first = LogFileName.Segment(1).ToString();
        _disk.DeleteIfExists(first);
    }

    private bool HoldsRecords(string name)
    {
        using IStoreFile file = _disk.Open(name);
        var bytes = new byte[checked((int)file.Length)];
        int read = file.ReadAt(0, bytes);
        return read > SegmentHeader.Bytes && bytes.AsSpan(SegmentHeader.Bytes, read - SegmentHeader.Bytes).IndexOfAnyExcept((byte)0) >= 0;
    }

    private void Report(int read, int files)
    {
        if (_options.Opening is null || _options.Time.GetElapsedTime(_reportedAt) < ReportInterval)
            return;
        _reportedAt = _options.Time.GetTimestamp();
        _options.Opening($"The store is opening: it has read {read} of {files} files.");
    }

    private void Take(LogPosition at, in RecordView record)
    {
        if (RecordTypes.IsEncrypted(record.Type) && !_listsKeys)
            throw StoreErrors.KeysUnlisted(_disk.Directory);
        _marks.OnRecord(at);
        switch (RecordTypes.PlainOf(record.Type))
        {
            case var type when RecordTypes.IsPut(type):
                Put(NeededRecords.SpaceOf(type)!.Value, at, record);
                break;
            case var type when RecordTypes.IsRemoval(type):
                Remove(NeededRecords.SpaceOf(type)!.Value, record);
                break;
            case RecordType.Fact:
                string name = Encoding.ASCII.GetString(record.Key);
                _facts.Apply(name, record.Object.ToArray(), at, record.Bytes);
                _marks.OnFact(at, name, record.Object);
                break;
            case RecordType.DotsReserved:
                _dotsInUse = Math.Max(_dotsInUse, BinaryPrimitives.ReadUInt64LittleEndian(record.Object));
                break;
            case RecordType.Opened:
                _lastSession = SessionRecord.Read(record.Object);
                _closedCleanly = false;
                break;
            case RecordType.Closed:
                _closedCleanly = true;
                break;
            default:
                break;
        }
    }

    private void Put(StoreSpace space, LogPosition at, in RecordView record)
    {
        ulong hash = StoreKey.HashOf(record.Key);
        (IndexState, bool) known = space == StoreSpace.Objects
            ? _backlog!.Describe(at, record, _loader.IndexBytes)
            : (default, space == StoreSpace.Pages && _backlog!.MovesPage(record.Key, _loader.IndexBytes));
        _loader.Put(_loopOfHash(hash), space, record.Key, hash, at, record.Bytes, known);
    }

    private void Remove(StoreSpace space, in RecordView record)
    {
        ulong hash = StoreKey.HashOf(record.Key);
        _loader.Remove(_loopOfHash(hash), space, record.Key, hash);
    }

    // A power failure may have removed values of this writer that the version vectors of other replicas already cover.
    // Under the old id this node would seem to hold them; under a new id it is a replica that lacks them.
    private string? ReasonToRenew()
    {
        if (_options.RenewWriter)
            return "the settings requested a new identity";
        if (OriginFile.IsCopied(_disk))
            return "the data directory is a copy, and may lack newer writes. Run 'akkakv repair'";
        if (_lastSession is { Durability: not Durability.Always } session && !_closedCleanly)
            return $"the last process ran with durability {session.Durability} and did not close the store: " +
                "acknowledged writes may be lost";
        return null;
    }

    // A backup lacks the promises made after it, and a copy lacks those made by the original: under the directory's id
    // either could vote against its own promises. A crash alone loses no fact and needs no new id.
    private void RenewVoter(LogEngine engine)
    {
        var voter = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(voter, DrawId());
        AppendFact(engine, VoterFact, voter);
    }

    // Other owners may have writes of the last process that this store lacks.
    private ulong CountCrash(LogEngine engine)
    {
        byte[] count = _facts.TryRead(CrashesFact, out ReadOnlyMemory<byte> stored) ? stored.ToArray() : new byte[sizeof(ulong)];
        if (!_closedCleanly)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(count, BinaryPrimitives.ReadUInt64LittleEndian(count) + 1);
            AppendFact(engine, CrashesFact, count);
        }

        return StableHash.Of(count);
    }

    private void NoteLoss(LogEngine engine, Completeness loss)
    {
        var record = RefillRecord.Decode(_facts.TryRead(RefillRecord.FactName, out ReadOnlyMemory<byte> stored) ? stored : default);
        AppendFact(engine, RefillRecord.FactName, record.After(loss).Encode());
    }

    private void AppendFact(LogEngine engine, string name, byte[] value)
    {
        LogPosition at = engine.Append(RecordType.Fact, Encoding.ASCII.GetBytes(name), value);
        _facts.Apply(name, value, at, RecordFormat.SizeOf(name.Length, value.Length));
    }

    private ulong DrawId()
    {
        ulong id;
        do
            id = _options.DrawId();
        while (id == 0);
        return id;
    }
}
