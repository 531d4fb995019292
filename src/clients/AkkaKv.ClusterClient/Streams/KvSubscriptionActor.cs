using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Streams;

/// <summary>Serves <see cref="KvSubscribe"/>. Each gateway has one; a program without a node starts one on its client.</summary>
public sealed class KvSubscriptionActor(IKeyWatcher watcher) : UntypedActor
{
    /// <summary>The most subscriptions that one such actor serves.</summary>
    public const int SubscriptionsMax = 10_000;

    private static readonly KvError Full = new(
        KvErrorCode.Busy, $"There are {SubscriptionsMax} subscriptions, the limit. Subscribe to fewer, wider prefixes.", Retryable: true);

    private static readonly KvError Stopping = new(
        KvErrorCode.NotReady, "The actor that serves the subscription stops. Subscribe at another node.", Retryable: true);

    private static readonly KvError NoActor = new(
        KvErrorCode.InvalidUpdate,
        $"A subscription needs an actor as its sender. Use Tell, not Ask; outside of the cluster, start a {nameof(KvSubscriptionActor)}.");

    private readonly Dictionary<IActorRef, List<Subscription>> _subscribers = [];
    private int _count;

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case KvSubscribe { Query: not null } subscribe: OnSubscribe(subscribe); break;
            case KvUnsubscribe { Query: not null } unsubscribe: OnUnsubscribe(unsubscribe); break;
            case Delivery delivery: OnDelivery(delivery); break;
            case Terminated stopped: End(stopped.ActorRef, static _ => true); break;
            default: Unhandled(message); break;
        }
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        foreach (Subscription subscription in _subscribers.Values.SelectMany(static own => own))
        {
            subscription.Stop.Cancel();
            subscription.Actor.Tell(EndOf(subscription.Request, Stopping), Self);
        }
    }

    private void OnSubscribe(KvSubscribe request)
    {
        End(Sender, one => one.IsOf(request.Query));

        // The senders of Ask and of Akka's cluster client do not live as long as the subscriber.
        bool isActor = Sender.Path.Elements is not (["temp" or "deadLetters", ..] or ["system", "receptionist", ..]);
        if (!isActor || _count == SubscriptionsMax)
        {
            Sender.Tell(EndOf(request, isActor ? Full : NoActor), Self);
            return;
        }

        var subscription = new Subscription(Context.Watch(Sender), request, new CancellationTokenSource());
        _subscribers.TryAdd(Sender, []);
        _subscribers[Sender].Add(subscription);
        _count++;
        _ = FollowAsync(subscription, Self);
    }

    private void OnUnsubscribe(KvUnsubscribe request)
    {
        End(Sender, one => one.IsOf(request.Query));
        Sender.Tell(new KvUnsubscribed(request.Query) { CorrelationId = request.CorrelationId }, Self);
    }

    // Events pass through this mailbox, so that none follows the end of its subscription.
    private void OnDelivery(Delivery delivery)
    {
        if (delivery.Of.Stop.IsCancellationRequested)
            return;
        delivery.Of.Actor.Tell(delivery.Message, Self);
        if (delivery.Message is KvUnsubscribed)
            End(delivery.Of.Actor, one => ReferenceEquals(one, delivery.Of));
    }

    private void End(IActorRef actor, Predicate<Subscription> ends)
    {
        if (!_subscribers.TryGetValue(actor, out List<Subscription>? own))
            return;
        own.FindAll(ends).ForEach(static one => one.Stop.Cancel());
        _count -= own.RemoveAll(ends);
        if (own.Count == 0)
            _subscribers.Remove(Context.Unwatch(actor));
    }

    private async Task FollowAsync(Subscription subscription, IActorRef self)
    {
        KvSubscribe request = subscription.Request;
        try
        {
            await foreach (KeyEvent change in new ResumingWatcher(watcher).WatchAsync(request.Query, subscription.Stop.Token))
                self.Tell(new Delivery(subscription, new KvChanged(change) { CorrelationId = request.CorrelationId }), self);
        }
#pragma warning disable CA1031 // The subscriber receives the cause, unless it has ended the subscription itself.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            KvError error = (cause as AkkaKvException)?.Error ?? new(KvErrorCode.NotReady, $"The watch failed: {cause.Message}");
            if (!subscription.Stop.IsCancellationRequested)
                self.Tell(new Delivery(subscription, EndOf(request, error)), self);
        }
    }

    private static KvUnsubscribed EndOf(KvSubscribe request, KvError error) =>
        new(request.Query, error) { CorrelationId = request.CorrelationId };

    private sealed record Subscription(IActorRef Actor, KvSubscribe Request, CancellationTokenSource Stop)
    {
        public bool IsOf(WatchQuery query) => (query.Bucket, query.IsExact) == (Request.Query.Bucket, Request.Query.IsExact)
            && query.Prefix.Span.SequenceEqual(Request.Query.Prefix.Span);
    }

    private sealed record Delivery(Subscription Of, IKvMessage Message) : INoSerializationVerificationNeeded;
}
