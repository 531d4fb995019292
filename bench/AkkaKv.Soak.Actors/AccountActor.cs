using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace AkkaKv.Soak.Actors;

public sealed record BookRequest(int Amount);

public sealed record StateRequest;

public sealed record StopRequest;

public sealed record Booked(int Amount);

/// <summary>The bookings are counted, not taken from the sequence number, so that a lost or a repeated event shows.</summary>
public sealed record AccountState(long Bookings, long Balance)
{
    public static AccountState Empty { get; } = new(0, 0);

    public AccountState After(Booked booked) => new(Bookings + 1, Balance + booked.Amount);
}

/// <summary>An account that deletes the events and snapshots before its newest snapshot, so that its data does not grow.</summary>
public sealed class AccountActor : ReceivePersistentActor
{
    public const string Tag = "bookings";

    private const int EventsPerSnapshot = 20;

    private AccountState _state = AccountState.Empty;

    public AccountActor(string name, FailureQueue failures)
    {
        PersistenceId = name;
        Recover<SnapshotOffer>(offer => _state = (AccountState)offer.Snapshot);
        Recover<Booked>(booked => _state = _state.After(booked));
        Command<BookRequest>(Book);
        Command<StateRequest>(_ => Sender.Tell(_state));
        Command<StopRequest>(_ => Context.Stop(Self));
        Command<SaveSnapshotSuccess>(DeleteOlderData);
        Command<DeleteSnapshotsSuccess>(_ => { });
        Command<DeleteMessagesSuccess>(_ => { });
        Command<SaveSnapshotFailure>(failed => failures.Add("saving a snapshot", failed.Cause));
        Command<DeleteSnapshotsFailure>(failed => failures.Add("deleting snapshots", failed.Cause));
        Command<DeleteMessagesFailure>(failed => failures.Add("deleting events", failed.Cause));
    }

    public override string PersistenceId { get; }

    private void Book(BookRequest request)
    {
        var booked = new Booked(request.Amount);
        Persist(new Tagged(booked, [Tag]), _ =>
        {
            _state = _state.After(booked);
            Sender.Tell(_state);
            if (LastSequenceNr % EventsPerSnapshot == 0)
                SaveSnapshot(_state);
        });
    }

    private void DeleteOlderData(SaveSnapshotSuccess saved)
    {
        DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1));
        DeleteMessages(saved.Metadata.SequenceNr);
    }
}
