using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Purging;

/// <summary>Sweeps each key of a partition that has pages, until no earlier version of it is in use.</summary>
internal sealed class PagePurgeCoordinator(PurgePagesRequest purge, int partitions) : Actor
{
    // A sweep mostly waits for its grace.
    private const int SweepsMax = 32;

    // Longer than an abandoned snapshot lasts.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Queue<StoreKey> _keys = new();
    private KeysLeft? _left;
    private TimeSpan _startedAt;
    private int _open;

    public override void Start(IActorContext context)
    {
        _startedAt = context.Now;
        (Token first, Token last) = (Token.FirstOf(purge.Partition, partitions), Token.LastOf(purge.Partition, partitions));
        context.Spawn(ActorRole.Pages, new PageListCoordinator(first.Value, last.Value, context.Self));
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case SweepWanted listed: listed.Keys.ToList().ForEach(_keys.Enqueue); break;
            case SweepResponse { IsComplete: true }: _open--; break;
            case SweepResponse again when context.Now - _startedAt < Patience:
                context.StartTimer(RetryPause, new RetryDue(again.Key));
                break;
            case SweepResponse failed:
                (_left, _open) = (new(PurgeObstacle.PagesInUse, (_left?.Keys ?? 0) + 1, failed.Key.Bucket), _open - 1);
                break;
            case RetryDue due: Sweep(context, due.Key); break;
            default: return; // Reply to a different request; ignore.
        }

        for (; _open < SweepsMax && _keys.TryDequeue(out StoreKey? key); _open++)
            Sweep(context, key);
        if (_open > 0)
            return;
        context.Send(purge.ReplyTo, new PurgeResponse(_left is null ? [] : [_left]));
        context.Stop();
    }

    private void Sweep(IActorContext context, StoreKey key) => context.Send(
        new Address(context.Self.Node, ActorRole.Replica, (ulong)purge.Partition), new SweepRequest(key, _startedAt, context.Self));

    private sealed record RetryDue(StoreKey Key) : Message;
}
