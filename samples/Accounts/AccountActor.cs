using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Accounts;

public sealed record BookRequest(string Account, int Amount);

public sealed record BookResponse(bool IsBooked, long Bookings, long Balance);

public sealed record Booked(int Amount);

public sealed record AccountState(long Balance);

/// <summary>An account that is never overdrawn. Nothing in it is specific to AkkaKv.</summary>
public sealed class AccountActor : ReceivePersistentActor
{
    private const int EventsPerSnapshot = 50;

    private long _balance;

    public AccountActor(string account)
    {
        PersistenceId = IdOf(account);
        Recover<SnapshotOffer>(offer => _balance = ((AccountState)offer.Snapshot).Balance);
        Recover<Booked>(booked => _balance += booked.Amount);
        Command<BookRequest>(Book);
        Command<SaveSnapshotSuccess>(saved => DeleteSnapshots(new SnapshotSelectionCriteria(saved.Metadata.SequenceNr - 1)));
        Command<DeleteSnapshotsSuccess>(_ => { });
    }

    public override string PersistenceId { get; }

    public static string IdOf(string account) => $"account-{account}";

    private void Book(BookRequest request)
    {
        if (_balance + request.Amount < 0)
        {
            Sender.Tell(new BookResponse(IsBooked: false, LastSequenceNr, _balance));
            return;
        }

        Persist(new Booked(request.Amount), booked =>
        {
            _balance += booked.Amount;
            Sender.Tell(new BookResponse(IsBooked: true, LastSequenceNr, _balance));
            if (LastSequenceNr % EventsPerSnapshot == 0)
                SaveSnapshot(new AccountState(_balance));
        });
    }
}

public sealed class Tagger : IWriteEventAdapter
{
    public const string Tag = "bookings";

    private static readonly string[] Tags = [Tag];

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, Tags);
}
