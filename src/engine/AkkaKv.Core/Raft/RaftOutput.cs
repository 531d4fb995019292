namespace AkkaKv.Core.Raft;

/// <summary>Collects the effects of one member until its host takes them.</summary>
/// <remarks>Invariant: no message leaves before the hard state under which it was made is synced. So no crash takes back a vote.</remarks>
internal sealed class RaftOutput
{
    // Only a hung disk holds so many. Further messages are lost, as in a network.
    private const int HeldMax = 256;

    private readonly List<SendMessage> _held = [];
    private List<RaftEffect> _open = [];
    private List<RaftEffect> _taken = [];
    private ulong _lastTicket;

    // The ticket of the newest hard state; 0 once that is synced.
    private ulong _unsyncedState;

    public bool IsStateSynced => _unsyncedState == 0;

    public ulong NextTicket() => ++_lastTicket;

    public void Add(RaftEffect effect) => _open.Add(effect);

    public void Save(HardState state) => Add(new SaveState(_unsyncedState = NextTicket(), state));

    public void Send(int to, RaftMessage message)
    {
        if (IsStateSynced)
            Add(new SendMessage(to, message));
        else if (_held.Count < HeldMax)
            _held.Add(new SendMessage(to, message));
    }

    public void OnSynced(ulong ticket)
    {
        if (ticket < _unsyncedState)
            return;
        _unsyncedState = 0;
        _open.AddRange(_held);
        _held.Clear();
    }

    /// <returns>Valid until the next call.</returns>
    public IReadOnlyList<RaftEffect> Take()
    {
        _taken.Clear();
        (_open, _taken) = (_taken, _open);
        return _taken;
    }
}
