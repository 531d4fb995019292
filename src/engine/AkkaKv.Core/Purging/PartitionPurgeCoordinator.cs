using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Purging;

/// <summary>Purges all keys of one partition, some at a time. Dead keys are among them, because they remember results too.</summary>
/// <param name="gateway">The one on the partition's event loop.</param>
internal sealed class PartitionPurgeCoordinator(PurgeKeysRequest purge, RingSnapshot ring, Address gateway) : Actor
{
    private const int KeysPerStep = 32;
    private const int BytesPerStep = 4 << 20;

    // A paced purge reads about 5,000 keys or 32 MB a second.
    private const double PacedKeysPerMilli = 5;
    private const double PacedBytesPerMilli = 32_000;

    private readonly Queue<StoreKey> _keys = new();
    private KeysLeft[] _left = [];
    private long _cursor;
    private int _open;
    private TimeSpan _pause;

    public override void Start(IActorContext context) => Step(context);

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case StepDue: Step(context); break;
            case StoreScanResponse listed: OnListed(context, listed); break;
            case PurgeResponse done: OnKeyEnded(context, done); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void Step(IActorContext context)
    {
        if (_keys.Count > 0)
        {
            BeginKeys(context);
        }
        else if (_cursor >= 0)
        {
            (Token first, Token last) = (Token.FirstOf(purge.Partition, ring.Partitions), Token.LastOf(purge.Partition, ring.Partitions));
            context.SendToStore(new StoreScanRequest(first.Value, last.Value, _cursor, Ticket: 0, context.Self));
        }
        else
        {
            context.Send(purge.ReplyTo, new PurgeResponse(_left));
            context.Stop();
        }
    }

    // A decision record has only names.
    private void OnListed(IActorContext context, StoreScanResponse listed)
    {
        _cursor = listed.NextCursor;
        foreach (StoreKey key in listed.Keys.Where(static key => !key.IsDecision))
            _keys.Enqueue(key);
        context.StartTimer(TimeSpan.FromMilliseconds(1), new StepDue());
    }

    private void BeginKeys(IActorContext context)
    {
        long bytes = 0;
        for (; _open < KeysPerStep && bytes < BytesPerStep && _keys.TryDequeue(out StoreKey? key); _open++)
        {
            bytes += context.Store.ObjectBytesOf(key);
            context.Spawn(ActorRole.Request, new KeyPurgeCoordinator(key, purge, ring, gateway, context.Self));
        }

        _pause = TimeSpan.FromMilliseconds(purge.IsPaced ? Math.Max(_open / PacedKeysPerMilli, bytes / PacedBytesPerMilli) : 1);
    }

    private void OnKeyEnded(IActorContext context, PurgeResponse done)
    {
        if (done.Left.Count > 0)
            _left = KeysLeft.Sum(_left.Concat(done.Left));
        if (--_open == 0)
            context.StartTimer(_pause, new StepDue());
    }

    private sealed record StepDue : Message;
}
