using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace AkkaKv.Persistence.Benchmarks;

/// <summary>Persist one event after the other for this time.</summary>
internal sealed record WriteRequest(Stopwatch Watch, TimeSpan Duration, bool IsTagged);

/// <summary>Answers each request with the number of events that it has recovered and written. A number asks for one PersistAll.</summary>
internal sealed class WriterActor : ReceivePersistentActor
{
    private static readonly string[] Tags = ["tag"];

    private readonly byte[] _event;
    private int _events;

    public WriterActor(string id, string journal, byte[] payload)
    {
        _event = payload;
        (PersistenceId, JournalPluginId, SnapshotPluginId) = (id, journal, "akka.persistence.no-snapshot-store");
        Recover<byte[]>(_ => _events++);
        Command<WriteRequest>(Write);
        Command<int>(count =>
        {
            PersistAll(Enumerable.Repeat(_event, count), _ => _events++);
            DeferAsync(count, _ => Sender.Tell(_events));
        });
    }

    public override string PersistenceId { get; }

    private void Write(WriteRequest request) => Persist<object>(request.IsTagged ? new Tagged(_event, Tags) : _event, _ =>
    {
        _events++;
        if (request.Watch.Elapsed < request.Duration)
            Self.Forward(request);
        else
            Sender.Tell(_events);
    });
}
