using System.Collections.Concurrent;

namespace AkkaKv.Soak.Actors;

public sealed record BackgroundFailure(long UnixMillis, string Text);

/// <summary>Failures of work in the background, which no response would show. The script decides whether a fault explains them.</summary>
public sealed class FailureQueue
{
    private readonly ConcurrentQueue<BackgroundFailure> _waiting = new();

    public void Add(string work, Exception cause) =>
        _waiting.Enqueue(new BackgroundFailure(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), $"{work}: {cause.Message}"));

    public IReadOnlyList<BackgroundFailure> TakeAll()
    {
        var taken = new List<BackgroundFailure>();
        while (_waiting.TryDequeue(out BackgroundFailure? next))
            taken.Add(next);
        return taken;
    }
}
