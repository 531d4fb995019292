using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Lets another client end one wait of a blocked command.</summary>
internal sealed class Unblocking : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _source = new();
    private bool _isOver;

    public CancellationToken Token => _source.Token;

    /// <summary>For the blocked command, unless it has taken an element meanwhile.</summary>
    public Reply? Reply { get; private set; }

    /// <returns>False when the wait has ended before.</returns>
    public bool TryEnd(Reply reply)
    {
        lock (_lock)
        {
            if (_isOver)
                return false;
            (_isOver, Reply) = (true, reply);
            _ = _source.CancelAsync();
            return true;
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isOver = true;
            _source.Dispose();
        }
    }
}
