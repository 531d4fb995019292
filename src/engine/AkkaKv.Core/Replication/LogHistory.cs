using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Replication;

/// <summary>What a data directory must know of the logs that it lacks: which it has lost, and which it has removed.</summary>
/// <remarks>
/// Either kind would look like a new log, whose member would vote again. The members accept a new directory of a node only after it
/// has stored a configuration that names the old one, so no loss is missed.
/// The fact has a version byte, the id of the directory (8 bytes), and the two generations (varints).
/// </remarks>
/// <param name="directory">Its id, which changes when it is lost or restored.</param>
internal sealed class LogHistory(ulong directory)
{
    private const byte Version = 1;

    // The last lost generation until the members have accepted this directory, because the node may not know the newest one.
    private const ulong AllGenerations = long.MaxValue;

    private readonly DurableFact _fact = new("groups/history");

    // As it should be, as it is being written, and as it is on the disk. The last is null until it names this directory.
    private Record _wanted;
    private Record _writing;
    private Record? _stored;

    /// <summary>Null until the directory has stored whether it had a predecessor. No log may be opened before.</summary>
    public DiskLoss? Loss => _stored is not { } stored || (stored.LastLost == 0 && _wanted.LastLost > 0) ? null
        : stored.LastLost == 0 ? default(DiskLoss)
        : new DiskLoss(directory, stored.LastLost);

    /// <summary>The records of earlier generations may be removed.</summary>
    public ulong FirstKept => _stored?.FirstKept ?? 0;

    public void Read(IActorContext context) => _fact.Read(context);

    public void OnRead(FactReadResponse done)
    {
        _fact.OnRead(done);
        if (done.Value.IsEmpty)
            return;
        var reader = new ByteReader(done.Value);
        (byte version, ulong writer, var read) = (reader.Byte(), reader.UInt64(), new Record(reader.VarInt(), reader.VarInt()));
        Invariant.Require(version == Version && reader.IsComplete, "no newer release has written the history of the logs", version);
        (_wanted, _stored) = writer == directory ? (read, read) : (read with { LastLost = AllGenerations }, (Record?)null);
    }

    /// <returns>False when the write has failed, and must be repeated later.</returns>
    public bool OnWritten(FactWriteResponse done)
    {
        _stored = _fact.OnWritten(done) ? _writing : _stored;
        return done.IsDone;
    }

    /// <summary>Follows each configuration that the node has stored, from the reading on.</summary>
    public void Follow(NodeId self, ClusterConfiguration configuration)
    {
        if (configuration.KnowsOther(self, directory))
            _wanted = _wanted with { LastLost = AllGenerations };
        else if (_wanted.LastLost == AllGenerations && configuration.ClusterId != 0)
            _wanted = _wanted with { LastLost = (ulong)configuration.Generation };
    }

    /// <summary>Begins a write if the fact lacks something.</summary>
    public void Store(IActorContext context, ulong firstOpen)
    {
        // Nothing precedes the first generation.
        _wanted = _wanted with { FirstKept = Math.Max(Math.Max(_wanted.FirstKept, firstOpen), 1) };
        if (_fact.IsWriting || _stored == _wanted)
            return;
        var writer = new ByteWriter(capacity: 32);
        writer.Byte(Version);
        writer.UInt64(directory);
        writer.VarInt(_wanted.LastLost);
        writer.VarInt(_wanted.FirstKept);
        _writing = _wanted;
        _fact.Write(context, writer.Written);
    }

    /// <param name="LastLost">An earlier directory may have voted in the logs up to this generation; 0 for none.</param>
    private readonly record struct Record(ulong LastLost, ulong FirstKept);
}
