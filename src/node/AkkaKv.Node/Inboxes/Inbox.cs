using System.Runtime.InteropServices;

namespace AkkaKv.Node.Inboxes;

/// <summary>
/// Many threads post, and one loop takes everything at once. A short lock guards two lists that swap places. The limit
/// applies to entries that were posted and not yet taken.
/// </summary>
/// <param name="wake">Wakes the loop after <see cref="TryPark"/>; called from any thread.</param>
internal sealed class Inbox(int messagesMax, Action wake)
{
    // A list that grew beyond this size in a burst does not keep its array.
    private const int KeptMax = 16 * 1024;

    private readonly Lock _gate = new();
    private List<Delivery> _filling = [];
    private List<Delivery> _spare = [];
    private volatile int _waiting;
    private bool _parked;
    private bool _closed;

    /// <summary>True when there are entries. Another thread may change this at any time.</summary>
    public bool HasMail => _waiting > 0;

    /// <summary>Posts one message.</summary>
    /// <returns>False when the inbox is full or closed.</returns>
    public bool TryPost(in Delivery delivery) => Post(delivery, messagesMax);

    /// <summary>Posts as many messages as there is room for, in order, under one lock. Empties the batch.</summary>
    /// <returns>The number of messages dropped.</returns>
    public int Post(List<Delivery> batch)
    {
        int dropped;
        bool wakes;
        lock (_gate)
        {
            int room = _closed ? 0 : Math.Clamp(messagesMax - _filling.Count, 0, batch.Count);
            _filling.AddRange(CollectionsMarshal.AsSpan(batch)[..room]);
            dropped = batch.Count - room;
            wakes = NotePostLocked();
        }

        if (wakes)
            wake();
        Empty(batch);
        return dropped;
    }

    /// <summary>Posts a completion, regardless of the limit.</summary>
    public void PostCompletion(object completion) => PostPastBound(new Delivery(completion));

    /// <summary>
    /// Posts regardless of the limit. Only for rare messages that must not be lost, and for completions of work that was limited when
    /// it began.
    /// </summary>
    /// <returns>False when the inbox is closed.</returns>
    public bool PostPastBound(in Delivery delivery) => Post(delivery, int.MaxValue);

    /// <summary>Takes all entries. The batch belongs to the caller until <see cref="GiveBack"/>.</summary>
    public List<Delivery> Take()
    {
        lock (_gate)
        {
            List<Delivery> taken = _filling;
            _filling = _spare;
            _waiting = 0;
            return taken;
        }
    }

    /// <summary>Returns an emptied batch for reuse.</summary>
    public void GiveBack(List<Delivery> batch)
    {
        Empty(batch);
        _spare = batch;
    }

    /// <summary>Announces that the loop will sleep, so that the next post wakes it.</summary>
    /// <returns>False when there are entries or the inbox is closed: the loop must not sleep.</returns>
    public bool TryPark()
    {
        lock (_gate)
            return _parked = _filling.Count == 0 && !_closed;
    }

    /// <summary>Announces that the loop runs again. A wake-up that was already due costs one turn without work.</summary>
    public void Unpark()
    {
        lock (_gate)
            _parked = false;
    }

    /// <summary>Refuses all entries from now on, and wakes the loop.</summary>
    public void Close()
    {
        bool wakes;
        lock (_gate)
        {
            _closed = true;
            wakes = NotePostLocked();
        }

        if (wakes)
            wake();
    }

    private static void Empty(List<Delivery> batch)
    {
        batch.Clear();
        if (batch.Capacity > KeptMax)
            batch.TrimExcess();
    }

    private bool Post(in Delivery delivery, int countMax)
    {
        bool wakes;
        lock (_gate)
        {
            if (_closed || _filling.Count >= countMax)
                return false;
            _filling.Add(delivery);
            wakes = NotePostLocked();
        }

        if (wakes)
            wake();
        return true;
    }

    // True when this post must wake the loop. It does so after it has released the lock, because otherwise the loop would
    // wake up to wait for that lock.
    private bool NotePostLocked()
    {
        _waiting = _filling.Count;
        bool wakes = _parked;
        _parked = false;
        return wakes;
    }
}
