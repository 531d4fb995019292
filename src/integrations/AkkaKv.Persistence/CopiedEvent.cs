using Akka.Actor;
using Akka.Persistence;

namespace AkkaKv.Persistence;

/// <summary>An event that keeps its timestamp on its way into a journal. Akka's own type drops it there.</summary>
internal sealed record CopiedEvent(object Payload, string PersistenceId, long SequenceNr, long Timestamp) : IPersistentRepresentation
{
    public string Manifest { get; init; } = "";

    public string WriterGuid { get; init; } = "";

    public bool IsDeleted { get; init; }

    public IActorRef? Sender { get; init; }

    public IPersistentRepresentation WithTimestamp(long newTimestamp) => this;

    public IPersistentRepresentation WithPayload(object payload) => this with { Payload = payload };

    public IPersistentRepresentation WithManifest(string manifest) => this with { Manifest = manifest };

    public IPersistentRepresentation Update(long sequenceNr, string persistenceId, bool isDeleted, IActorRef sender, string writerGuid) =>
        this with
        {
            SequenceNr = sequenceNr, PersistenceId = persistenceId, IsDeleted = isDeleted, Sender = sender, WriterGuid = writerGuid,
        };
}
