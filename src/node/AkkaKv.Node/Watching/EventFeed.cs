using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;
using AkkaKv.Node.Callers;
using AkkaKv.Serving;

namespace AkkaKv.Node.Watching;

/// <summary>Passes polls to the node's <see cref="EventFeedActor"/>. They wait for long, so they take no places of requests.</summary>
internal sealed class EventFeed(INodeRuntime runtime, NodeId self)
{
    private const int WaitingMax = 65_536;

    private readonly Address _actor = new(self, ActorRole.EventFeed, 0);
    private readonly Lock _lock = new();

    // A poll stays until the actor responds, also without its caller. So the limit bounds the actor's memory too.
    private readonly Dictionary<ulong, TaskCompletionSource<WatchResponse?>> _waiting = [];
    private ulong _lastTicket;

    /// <returns>Null when the node is no member or has stopped.</returns>
    public async ValueTask<KvResult<KeyEventPage>?> PollAsync(WatchQuery query, CancellationToken cancellation)
    {
        WatchCursor? cursor = query.Cursor is null ? null : WatchCursor.Decode(query.Cursor);
        cancellation.ThrowIfCancellationRequested();
        var response = new TaskCompletionSource<WatchResponse?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ulong ticket;
        lock (_lock)
        {
            if (runtime.Stopped.IsCompleted)
                return null;
            if (_waiting.Count == WaitingMax)
                return NodeErrors.AtLimit($"{WaitingMax} watchers");
            _waiting.Add(ticket = ++_lastTicket, response);
        }

        Address host = _actor with { Role = ActorRole.Network };
        if (!runtime.TryPost(_actor, new WatchRequest(query with { Prefix = query.Prefix.ToArray() }, cursor, ticket, host)))
        {
            Remove(ticket);
            return NodeErrors.Busy(_actor.Node.Name);
        }

        try
        {
            // The response may be there already, and the caller may be on an event loop.
            WatchResponse? page = await response.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            if (page?.OfHistory is { } result)
                return result.ValueOrDefault is { } found && StrongNames.IsStrong(query.Bucket!) ? WithContexts(found) : result;
            if (page?.Cursor is null)
                return null;
            return new KeyEventPage(page.Events, page.Cursor.Encode(), page.MissingNodes);
        }
        catch (OperationCanceledException)
        {
            runtime.TryPost(_actor, new WatchWaitEnded(ticket));
            runtime.TryPost(_actor with { Role = ActorRole.History }, new WatchWaitEnded(ticket));
            throw;
        }
    }

    public void Take(WatchResponse response) => Remove(response.Ticket)?.SetResult(response);

    /// <summary>Ends all polls when the node stops.</summary>
    public async Task EndWithNodeAsync()
    {
        await runtime.Stopped.ConfigureAwait(false);
        lock (_lock)
        {
            foreach (TaskCompletionSource<WatchResponse?> response in _waiting.Values)
                response.SetResult(null);
            _waiting.Clear();
        }
    }

    // The context of a strong key is its version, which the core does not encode.
    private static KeyEventPage WithContexts(KeyEventPage page) => page with
    {
        Events =
        [
            .. page.Events.Select(static one => one.Key is null
                ? one
                : one with { Context = StrongKeys.ContextOf(one.Key, long.Parse(one.Tag ?? "0", CultureInfo.InvariantCulture)) }),
        ],
    };

    private TaskCompletionSource<WatchResponse?>? Remove(ulong ticket)
    {
        lock (_lock)
            return _waiting.Remove(ticket, out TaskCompletionSource<WatchResponse?>? response) ? response : null;
    }
}
