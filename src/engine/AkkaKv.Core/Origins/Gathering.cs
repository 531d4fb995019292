using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Origins;

/// <summary>From a <see cref="Gathering"/> to its origin.</summary>
internal sealed record GatheringDue(Action<IActorContext> Then) : Message;

/// <summary>The pause between two shared transactions, in which the clients of the first can send their next requests.</summary>
/// <remarks>Without it the clients form two parties that take turns, and each request waits for two commits.</remarks>
internal sealed class Gathering
{
    // Fewer clients have probably met by chance.
    private const int ClientsMin = 4;

    private static readonly TimeSpan TimeMax = TimeSpan.FromMilliseconds(10);

    private readonly int _clients;
    private readonly TimerId _timer;
    private readonly Action<IActorContext> _ended;
    private bool _hasEnded;

    private Gathering(IActorContext context, int clients, TimeSpan time, Action<IActorContext> ended) =>
        (_clients, _ended, _timer) = (clients, ended, context.StartTimer(time, new GatheringDue(End)));

    /// <param name="clients">Those of the transaction that has ended, and those that wait. The pause ends when so many wait.</param>
    /// <param name="lasted">The time of that transaction. The pause is at most half as long.</param>
    /// <returns>Null when the next transaction should begin at once.</returns>
    public static Gathering? Begin(IActorContext context, int clients, TimeSpan lasted, Action<IActorContext> ended) =>
        clients < ClientsMin ? null : new(context, clients, lasted / 2 < TimeMax ? lasted / 2 : TimeMax, ended);

    public void OnArrival(IActorContext context, int waiting)
    {
        if (waiting < _clients)
            return;
        context.CancelTimer(_timer);
        End(context);
    }

    private void End(IActorContext context)
    {
        if (_hasEnded)
            return;
        _hasEnded = true;
        _ended(context);
    }
}
