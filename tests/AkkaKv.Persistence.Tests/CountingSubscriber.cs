using Reactive.Streams;

namespace AkkaKv.Persistence.Tests;

/// <summary>Requests a number of elements once. The sinks of Akka.Streams would ask for more.</summary>
internal sealed class CountingSubscriber<T>(int demand) : ISubscriber<T>
{
    private readonly TaskCompletionSource<int> _completed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _received;

    public Task<int> Completed => _completed.Task;

    public void OnSubscribe(ISubscription subscription)
    {
        if (demand > 0)
            subscription.Request(demand);
    }

    public void OnNext(T element) => _received++;

    public void OnError(Exception cause) => _completed.SetException(cause);

    public void OnComplete() => _completed.SetResult(_received);
}
