using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Answers each <see cref="StoreLogRequest"/> of a store.</summary>
internal sealed class ChangeRequests(OpenedLog log, StoreOptions options, Action<Action> scheduleRead)
{
    private readonly Action<StoreCompletion>?[] _loops = new Action<StoreCompletion>?[log.Indexes.Length];
    private ulong _visible = log.Engine.Floor.Packed;

    public void AddLoop(int loop, Action<StoreCompletion> completed) => _loops[loop] = completed;

    /// <summary>The writer has sent the completions of a commit to the loops.</summary>
    /// <remarks>Where writes are synced, the end leaves out an unsynced mark, so that no power cut takes it back.</remarks>
    public void OnCommitted() =>
        Volatile.Write(ref _visible, (options.Durability == Durability.Always ? log.Engine.Floor : log.Engine.Tail).Packed);

    public void Begin(StoreLogRequest request) => scheduleRead(() => Respond(request, Read(request)));

    // The asking node treats a log that cannot be read as that of a missing member, and tries again.
    private LogPart? Read(StoreLogRequest request)
    {
        const int attemptsMax = 3;
        LogPart? part = null;
        try
        {
            for (int attempt = 0; attempt < attemptsMax && part is null; attempt++)
                part = new ChangeReader(log, LogPosition.Unpack(Volatile.Read(ref _visible)), request, options.Time).TryRead();
            return part;
        }
        catch (IOException)
        {
            return null;
        }
    }

    // The response leaves after every loop has applied the earlier completions, so a later read finds all that was named.
    private void Respond(StoreLogRequest request, LogPart? part)
    {
        int awaited = _loops.Length;
        foreach ((int loop, Action<StoreCompletion>? completed) in _loops.Index())
        {
            completed?.Invoke(new StoreCompletion(loop, completed)
            {
                Work = (_, send) =>
                {
                    if (Interlocked.Decrement(ref awaited) == 0)
                        send(request.ReplyTo, new StoreLogResponse(request.Ticket, part));
                },
            });
        }
    }
}
