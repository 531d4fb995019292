using System.Text;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;

namespace AkkaKv.Persistence.Tests;

/// <summary>Persists each array of events at once, and answers with its sequence number or the failure. A number deletes events.</summary>
public sealed class Diary : ReceivePersistentActor
{
    public Diary(string id)
    {
        PersistenceId = id;
        RecoverAny(_ => { });
        Command<object[]>(events =>
        {
            PersistAll(events, _ => { });
            DeferAsync("", _ => Sender.Tell(LastSequenceNr));
        });
        Command<string>(last => Persist(last, _ => Context.Stop(Self)));
        IActorRef deleter = ActorRefs.Nobody;
        Command<long>(to =>
        {
            deleter = Sender;
            DeleteMessages(to);
        });
        Command<DeleteMessagesSuccess>(done => deleter.Tell(done));
    }

    public override string PersistenceId { get; }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause);

    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Sender.Tell(cause);
}

public sealed record Note(string Text);

/// <summary>Shows its manifest in what it reads.</summary>
public sealed class NoteSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => 9091;

    public override string Manifest(object o) => "note-1";

    public override byte[] ToBinary(object obj) =>
        obj is Note { Text: not "unserializable" and var text } ? Encoding.UTF8.GetBytes(text) : throw new NotSupportedException();

    public override object FromBinary(byte[] bytes, string manifest) => bytes.AsSpan().SequenceEqual("unreadable"u8)
        ? throw new NotSupportedException("The type is gone.")
        : new Note($"{Encoding.UTF8.GetString(bytes)} {manifest}");
}

/// <summary>Tags a note, and reads it as two events.</summary>
public sealed class NoteAdapter : IEventAdapter
{
    public string Manifest(object evt) => "adapted";

    public object ToJournal(object evt) => evt is Note { Text: "unadaptable" } ? throw new NotSupportedException() : new Tagged(evt, new[] { "notes" });

    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Create(((Note)evt).Text, manifest);
}
