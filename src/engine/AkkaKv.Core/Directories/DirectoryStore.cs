using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;
using AkkaKv.Ids;

namespace AkkaKv.Core.Directories;

/// <summary>Writes the <see cref="DirectoryRecord"/>, and reads the facts of other actors that describe the directory.</summary>
/// <param name="directory">The id under which the node votes.</param>
internal sealed class DirectoryStore(ulong directory)
{
    // The ticket of a read is the place of its name.
    private static readonly string[] Names =
    [
        DirectoryRecord.FactName, RecoveryActor.FactName, RefillRecord.FactName, IdActor.FactName,
        CounterOptions.TicketsFact, CounterOptions.IncrementFact,
    ];

    private readonly ReadOnlyMemory<byte>[] _facts = new ReadOnlyMemory<byte>[Names.Length];
    private DirectoryRecord? _writing;
    private long _recordsSeen;

    /// <summary>The record on the disk; null for none.</summary>
    public DirectoryRecord? Durable { get; private set; }

    public bool IsWriting => _writing is not null;

    /// <summary>The first write of this process has ended. It may have failed, because a node must start on a full disk too.</summary>
    public bool HasTried { get; private set; }

    public bool IsRecovering => new ByteReader(FactOf(RecoveryActor.FactName)).UInt64() != directory;

    public bool IsRefilling => RefillRecord.Decode(FactOf(RefillRecord.FactName)).Completeness == Completeness.Refilling;

    public long IdMillis => SnowflakeMark.TryDecode(FactOf(IdActor.FactName), out SnowflakeMark? mark) ? mark!.MarkUnixMillis : 0;

    public static void Read(IActorContext context)
    {
        for (int place = 0; place < Names.Length; place++)
            context.Send(context.Self with { Role = ActorRole.Store }, new FactReadRequest(Names[place], (ulong)place, context.Self));
    }

    /// <returns>True when it is the last response to a <see cref="Read"/>.</returns>
    public bool OnRead(FactReadResponse done)
    {
        _facts[done.Ticket] = done.Value;
        return done.Ticket == (ulong)Names.Length - 1;
    }

    public DirectoryRecord? Load() => Durable = DirectoryCodec.DecodeRecord(FactOf(DirectoryRecord.FactName));

    /// <summary>Null when the counter has issued nothing from this directory.</summary>
    public CounterMark? CounterOf(CounterKind kind) =>
        CounterMark.TryDecode(FactOf(CounterOptions.FactOf(kind)), out CounterMark? mark) ? mark : null;

    /// <summary>Whether the store has written anything but the record since the last call. So an idle cluster writes nothing.</summary>
    public bool TakeChange(IActorContext context)
    {
        (long before, _recordsSeen) = (_recordsSeen, context.Store.RecordsWritten);
        return _recordsSeen > before;
    }

    public void Write(IActorContext context, DirectoryRecord record)
    {
        Invariant.Require(!IsWriting, "the record of the directories is replaced one write at a time");
        _writing = record;
        var write = new FactWriteRequest(DirectoryRecord.FactName, DirectoryCodec.Encode(record), Ticket: 0, context.Self);
        context.Send(context.Self with { Role = ActorRole.Store }, write);
    }

    public void OnWritten(FactWriteResponse done)
    {
        Invariant.Require(IsWriting, "the answer to a write follows it");
        if (done.IsDone)
            (Durable, _recordsSeen) = (_writing, _recordsSeen + 1);
        (_writing, HasTried) = (null, true);
    }

    private ReadOnlyMemory<byte> FactOf(string name) => _facts[Array.IndexOf(Names, name)];
}
