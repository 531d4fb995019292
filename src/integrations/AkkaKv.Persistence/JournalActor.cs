using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using Google.Protobuf;

namespace AkkaKv.Persistence;

/// <summary>The journal plugin.</summary>
internal sealed class JournalActor(Config config) : AsyncWriteJournal
{
    private readonly PluginContext _plugin = PluginContext.Of(Context.System, config);

    // Akka names a plugin's actor by the plugin's id.
    private readonly PayloadCodec _codec = new(Context.System, Context.Self.Path.Name);
    private readonly WriteQueues<string> _writes = new();
    private readonly WriteQueues<IActorRef> _replies = new();

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _plugin.Health.CheckAsync(cancellationToken);

    public override Task<long> ReadHighestSequenceNrAsync(string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        _plugin.RecoverAsync(async cancellation =>
        {
            await _writes.WhenIdle(persistenceId).WaitAsync(cancellation);
            StreamHead head = await _plugin.Events.HeadAsync(_plugin.StreamOf(persistenceId), cancellation);
            _plugin.Fences.Renew(persistenceId).Require(head);
            return head.Highest;
        });

    public override Task ReplayMessagesAsync(
        IActorContext context,
        string persistenceId,
        long fromSequenceNr,
        long toSequenceNr,
        long max,
        Action<IPersistentRepresentation> recoveryCallback) => _plugin.Events.ReplayAsync(
            _plugin.StreamOf(persistenceId), fromSequenceNr, toSequenceNr, max, stored => recoveryCallback(Decode(stored)));

    // The base class sends the replies to all actors in the order of their requests. One actor whose log has no majority would then
    // stop all others of the process. So writes pass the base class, and only the replies to the same actor keep their order.
    protected override bool AroundReceive(Receive receive, object message)
    {
        EntityFences.Serve(message switch
        {
            WriteMessages write => write.PersistentActor,
            ReplayMessages replay => replay.PersistentActor,
            DeleteMessagesTo delete => delete.PersistentActor,
            _ => null,
        });
        if (message is not WriteMessages request)
            return base.AroundReceive(receive, message);
        Task<IImmutableList<Exception?>> writing = WriteMessagesAsync(PreparePersistentBatch(request.Messages), CancellationToken.None);
        IActorRef self = Self;
        _ = _replies.RunAsync(request.PersistentActor, () => JournalReplies.SendAsync(request, writing, self));
        return true;
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken)
    {
        EntityFence fence = _plugin.Fences.Of(persistenceId);
        return _writes.RunAsync(persistenceId, () => _plugin.Events.DeleteAsync(_plugin.StreamOf(persistenceId), toSequenceNr, fence));
    }

    protected override async Task<IImmutableList<Exception?>> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        EncodedWrite[] writes = [.. messages.Select(Encode)];
        await Task.WhenAll(writes
            .GroupBy(static write => write.Source.PersistenceId, (id, own) => (Fence: _plugin.Fences.Of(id), Writes: own.ToArray()))
            .Select(actor => _writes.RunAsync(actor.Fence.PersistenceId, () => AppendAsync(actor.Fence, actor.Writes))));
        return writes.Select(static write => write.Rejection).ToImmutableArray();
    }

    // A rejected write uses up its sequence numbers too. Otherwise an old incarnation could skip past the events of a new one.
    private async Task AppendAsync(EntityFence fence, EncodedWrite[] writes)
    {
        (string persistenceId, int max) = (fence.PersistenceId, _plugin.Bucket.WriteBytesMax);
        for (int next = 0; next < writes.Length;)
        {
            var append = new Change { Stream = _plugin.StreamOf(persistenceId), Lowest = writes[next].Source.LowestSequenceNr };
            long bytes = 0;
            do
            {
                append.Events.AddRange(writes[next].Events);
                append.Highest = writes[next].Source.HighestSequenceNr;
                bytes += writes[next++].Bytes;
            }
            while (next < writes.Length && bytes + writes[next].Bytes <= max);

            if (!await _plugin.Events.AppendAsync(append, fence))
                throw new JournalConflictException(persistenceId, append.Lowest);
        }
    }

    private EncodedWrite Encode(AtomicWrite write)
    {
        try
        {
            StoredEvent[] events = [.. ((IEnumerable<IPersistentRepresentation>)write.Payload).Select(EncodeEvent)];
            var encoded = new EncodedWrite(write, events);
            return encoded.Bytes <= JournalStore.WriteBytesMax ? encoded : throw new ArgumentException(
                $"The events of one Persist or PersistAll must have at most {JournalStore.WriteBytesMax} bytes; found {encoded.Bytes}.");
        }
        catch (Exception rejection) when (rejection is not OutOfMemoryException)
        {
            return new EncodedWrite(write, []) { Rejection = rejection };
        }
    }

    private StoredEvent EncodeEvent(IPersistentRepresentation message)
    {
        var tagged = message.Payload as Tagged?;
        var stored = new StoredEvent
        {
            PersistenceId = message.PersistenceId,
            SequenceNr = message.SequenceNr,
            Writer = message.WriterGuid ?? "",
            AdapterManifest = message.Manifest ?? "",
            Ticks = message.Timestamp > 0 ? message.Timestamp : _plugin.Bucket.Clock.GetUtcNow().UtcTicks,
            Payload = _codec.SerializeChecked(tagged?.Payload ?? message.Payload),
        };
        foreach (string tag in tagged?.Tags ?? Enumerable.Empty<string>())
        {
            // A committed tag that cannot be a key would fail every checkpoint.
            _ = _plugin.Bucket.KeyOf(StreamNames.Tags, tag);
            stored.Tags.Add(tag);
        }

        return stored;
    }

    private Persistent Decode(StoredEvent stored) => new(
        PayloadOf(stored),
        stored.SequenceNr,
        stored.PersistenceId,
        stored.AdapterManifest,
        writerGuid: stored.Writer,
        timestamp: stored.Ticks);

    private object PayloadOf(StoredEvent stored)
    {
        try
        {
            return _codec.Deserialize(stored.Payload);
        }
        catch (Exception cause) when (cause is not OutOfMemoryException)
        {
            throw PayloadCodec.Unreadable($"Event {stored.SequenceNr} of '{stored.PersistenceId}'", cause);
        }
    }

    private sealed class EncodedWrite(AtomicWrite source, StoredEvent[] events)
    {
        public AtomicWrite Source => source;

        public StoredEvent[] Events { get; } = events;

        public long Bytes { get; } = events.Sum(static stored => 1L + CodedOutputStream.ComputeMessageSize(stored));

        public Exception? Rejection { get; init; }
    }
}
