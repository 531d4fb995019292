using Akka.Actor;

namespace AkkaKv.Soak.Actors;

/// <summary>Runs at most one actor for each account, and starts it again after it has stopped.</summary>
public sealed class Accounts(ActorSystem system, FailureQueue failures)
{
    // Shorter than the script's timeout, so that the script learns the reason of a failure.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(9);

    private readonly Dictionary<string, (IActorRef Actor, Task Stopped)> _running = new(StringComparer.Ordinal);

    public Task<AccountState> BookAsync(string name, int amount) => Find(name).Actor.Ask<AccountState>(new BookRequest(amount), Timeout);

    /// <summary>The state that a new actor reads from the journal.</summary>
    public async Task<AccountState> RecoverAsync(string name)
    {
        (IActorRef actor, Task stopped) = Find(name);
        actor.Tell(new StopRequest());
        await stopped.WaitAsync(Timeout);
        return await Find(name).Actor.Ask<AccountState>(new StateRequest(), Timeout);
    }

    private (IActorRef Actor, Task Stopped) Find(string name)
    {
        lock (_running)
        {
            if (_running.TryGetValue(name, out var known) && !known.Stopped.IsCompleted)
                return known;
            IActorRef actor = system.ActorOf(Props.Create(() => new AccountActor(name, failures)));
            return _running[name] = (actor, actor.WatchAsync());
        }
    }
}
