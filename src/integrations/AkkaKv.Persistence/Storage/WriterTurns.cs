namespace AkkaKv.Persistence.Storage;

/// <summary>Keeps a busy process near the store from winning every slot of the log. Safety does not depend on it.</summary>
internal sealed class WriterTurns(JournalBucket bucket, string key, CancellationToken stopping)
{
    private const int LossesPerRequest = 12;
    private const int WinsPerCheck = 32;
    private const int PollsMax = 50;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(4);

    private long _wins;
    private long _served;

    /// <summary>The races that this process has lost since it last won.</summary>
    public int Losses { get; private set; }

    /// <summary>Asks the others to pause after many losses.</summary>
    public Task LostAsync() => ++Losses % LossesPerRequest == 0 ? AskAsync() : Task.CompletedTask;

    /// <summary>Asks the others to pause. A full store refuses it.</summary>
    public Task AskAsync() => bucket.PutAsync(key, new LogPosition(), stopping);

    /// <summary>Pauses once for each request, and for a limited time, because its process may be dead.</summary>
    public async Task WonAsync()
    {
        bool hasAsked = Losses >= LossesPerRequest;
        Losses = 0;
        if (hasAsked)
            await bucket.DeleteAsync(key, stopping);
        if (++_wins % WinsPerCheck != 0)
            return;

        long request = await RequestAsync();
        for (int polls = 0; request != 0 && request != _served && polls < PollsMax; polls++)
        {
            await Task.Delay(PollInterval, bucket.Clock, stopping);
            request = await RequestAsync();
        }

        _served = request;
    }

    private async Task<long> RequestAsync() => (await bucket.GetAsync<LogPosition>(key, stopping)).Version;
}
