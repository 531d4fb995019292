using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>The hints of one event loop that the store does not show: arriving ones, and removed ones that may be under way.</summary>
/// <remarks>Keys share slots by their hashes, so an answer is never too early.</remarks>
internal sealed class RecentHints
{
    private const int Slots = 1 << 15;

    private (int Arriving, int RemovedAtSeconds)[]? _slots;

    public static RecentHints Of(IActorContext context) => context.Shared.Find<RecentHints>() ?? context.Shared.Add(new RecentHints());

    /// <param name="times">1 for a hint that begins to wait for the store, and −1 when it ends that.</param>
    public void OnArriving(StoreKey key, int times) => SlotOf(key).Arriving += times;

    public void OnRemoved(StoreKey key, TimeSpan now) => SlotOf(key).RemovedAtSeconds = 1 + (int)now.TotalSeconds;

    public bool MayHaveHad(StoreKey key, TimeSpan since) =>
        _slots?[key.Hash % Slots] is var (arriving, removedAt) && (arriving > 0 || removedAt > Math.Max(0, since.TotalSeconds));

    private ref (int Arriving, int RemovedAtSeconds) SlotOf(StoreKey key) => ref (_slots ??= new (int, int)[Slots])[key.Hash % Slots];
}
