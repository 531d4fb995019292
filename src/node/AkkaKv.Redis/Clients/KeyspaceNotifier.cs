using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Publishes the writes of the whole cluster to this node's subscribers of keyspace notifications, while it has some.</summary>
/// <remarks>
/// Redis has no message for a gap. A subscriber expects one only after a disconnection, so it is disconnected when events are lost, and
/// when a node stops responding.
/// </remarks>
internal sealed class KeyspaceNotifier(IKeyWatcher watcher, Subscriptions subscriptions, KeyspaceEvents events)
{
    private readonly Lock _lock = new();
    private Task<KvResult<KeyEventPage>>? _start;

    /// <summary>Subscribes once the watch has begun, so that no later write is missed.</summary>
    /// <exception cref="RedisException">The watch cannot begin.</exception>
    public async ValueTask SubscribeAsync(Action subscribe)
    {
        while (true)
        {
            Task<KvResult<KeyEventPage>> start;
            lock (_lock)
            {
                bool isNew = _start is null;
                start = _start ??= watcher.PollEventsAsync(new WatchQuery(null)).AsTask();
                if (isNew)
                    _ = PublishAllAsync(start);
            }

            RedisException.Unless(await start);
            lock (_lock)
            {
                if (_start != start)
                    continue;
                subscribe();
                return;
            }
        }
    }

    public void Publish(EntryKey key, string happened)
    {
        if (RedisClient.DatabaseOf(key.Bucket) is not { } database)
            return;
        byte[] name = key.Name.ToArray(), prefix = Encoding.ASCII.GetBytes($"__keyspace@{database}__:");
        if (events.IsOn(happened, KeyspaceEvents.ByKey))
            subscriptions.Deliver([.. prefix, .. name], Encoding.ASCII.GetBytes(happened), key);
        if (events.IsOn(happened, KeyspaceEvents.ByEvent))
            subscriptions.Deliver(Encoding.ASCII.GetBytes($"__keyevent@{database}__:{happened}"), name, key);
    }

    private async Task PublishAllAsync(Task<KvResult<KeyEventPage>> start)
    {
        KeyEventPage? page = (await start.ConfigureAwait(ConfigureAwaitOptions.ForceYielding)).ValueOrDefault;
        while (true)
        {
            IReadOnlyList<string> missing = page?.MissingNodes ?? [];
            if (page is not null)
                page = (await watcher.PollEventsAsync(new WatchQuery(null) { Cursor = page.Cursor })).ValueOrDefault;
            lock (_lock)
            {
                if (page is null or { Events: [{ Kind: KeyEventKind.Lost }, ..] } || page.MissingNodes.Except(missing).Any()
                    || !subscriptions.HasKeyspace)
                {
                    _start = null;
                    subscriptions.DisconnectKeyspace();
                    return;
                }
            }

            foreach (KeyEvent one in page.Events)
                Publish(one.Key!, NameOf(one));
        }
    }

    // An event does not have the command of its write.
    private static string NameOf(KeyEvent written) => written switch
    {
        { Kind: KeyEventKind.Delete } => "del",
        { Expiry: ExpiryChange.Set } => "expire",
        { Expiry: ExpiryChange.Removed } => "persist",
        { Kind: KeyEventKind.Put } => "set",
        _ => "update",
    };
}
