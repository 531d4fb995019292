using AkkaKv.Api;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>Loses and delays requests and replies, and ends processes. The seed chooses the faults, but not the order of threads.</summary>
internal sealed class FaultyNetwork(FakeStore store, int seed)
{
    private readonly Random _random = new(seed);
    private readonly Lock _gate = new();

    public int Next(int bound)
    {
        lock (_gate)
            return _random.Next(bound);
    }

    /// <summary>The link of a process that crashes after some requests.</summary>
    public Func<StrongStep, Task<KvResult<StrongResult>>> Link(int requests) => async step =>
    {
        if (Interlocked.Decrement(ref requests) < 0)
            throw new EndOfStreamException("The process has crashed.");
        int fault = Next(20);
        Task<KvResult<StrongResult>>? delivery = fault == 0 ? null : DeliverAsync(step);
        if (fault <= 1)
            return FakeStore.Unknown;
        KvResult<StrongResult> result = await delivery!;
        await StallAsync();
        return fault <= 3 ? FakeStore.Unknown : result;
    };

    private async Task<KvResult<StrongResult>> DeliverAsync(StrongStep step)
    {
        await StallAsync();
        return store.Run(step);
    }

    private async Task StallAsync()
    {
        for (int turns = Next(Next(60) == 0 ? 400 : 3); turns > 0; turns--)
            await Task.Yield();
    }
}
