using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The turn in which a key serves its blocked clients, and the responses that wait for its end.</summary>
/// <remarks>
/// Redis serves one key after the other: those of a transaction in the order of their writes, then the targets of the moves that it has
/// woken. So such a key defers its turn until <see cref="TransactionVerb.Serve"/>. The loss of that costs only time and this order.
/// </remarks>
internal sealed class WaiterTurn
{
    /// <summary>A key waits this long for its turn, and a writer for the blocked clients that it has woken.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly Queue<(Address To, Message Response, TimeSpan Since)> _withheld = new();
    private readonly List<StoreKey> _targets = [];
    private KeyRequest? _serve;
    private TimeSpan? _deferredAt;

    public bool IsDeferred => _deferredAt is not null;

    public bool IsIdle => _withheld.Count + _targets.Count == 0 && _serve is null;

    public void Defer(TimeSpan now) => _deferredAt ??= now;

    /// <param name="serve">Gets its reply at the end of the turn; null for none.</param>
    public void Begin(IActorContext context, KeyRequest? serve)
    {
        _serve?.Reply(context, TransactionReply.Empty);
        (_serve, _deferredAt) = (serve, null);
    }

    public void Withhold(Address to, Message response, TimeSpan now) => _withheld.Enqueue((to, response, now));

    /// <summary>Notes the key to which a woken client moves its element.</summary>
    public void AddTargets(IEnumerable<StoreKey> keys) => _targets.AddRange([.. keys.Except(_targets)]);

    public void OnTick(IActorContext context)
    {
        if (context.Now - _deferredAt > Patience || context.Now >= _serve?.Deadline)
            Begin(context, serve: null);
        Respond(context, before: context.Now - Patience);
    }

    /// <summary>Passes the turn to the targets.</summary>
    public void End(IActorContext context)
    {
        if (IsIdle)
            return;
        if (_serve is { } serve)
        {
            _serve = null;
            serve.Reply(context, TransactionReply.Empty with { Targets = [.. _targets] });
        }
        else if (_targets.Count > 0)
        {
            var ready = new KeysReady([.. _targets], [.. _withheld.Select(static one => (one.To, one.Response))]);
            context.Send(new Address(context.Self.Node, ActorRole.Transactions, 0), ready);
            _withheld.Clear();
        }

        _targets.Clear();
        Respond(context, before: TimeSpan.MaxValue);
    }

    private void Respond(IActorContext context, TimeSpan before)
    {
        while (_withheld.TryPeek(out var first) && first.Since < before)
            context.Send(first.To, _withheld.Dequeue().Response);
    }
}
