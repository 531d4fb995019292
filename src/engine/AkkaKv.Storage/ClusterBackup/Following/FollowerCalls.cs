using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Backup.Following;

/// <summary>The orders of one follower to the members. Its instants and its next base use it at the same time.</summary>
/// <param name="follower">The id under which the members keep segments.</param>
internal sealed class FollowerCalls(IBackupCluster cluster, string follower, TimeProvider time) : IDisposable
{
    private readonly SemaphoreSlim _relayTurns = new(RelayedCheckpoints.AtOnce);

    // Two cuts at the same moment refuse each other.
    private readonly SemaphoreSlim _cutTurn = new(1);

    public ICheckpoints? DirectTo(ClusterMember member) => cluster.CheckpointsOf(member);

    public RelayedCheckpoints RelayedTo(ClusterMember member) => new(cluster, member.Name, _relayTurns);

    /// <summary>Opens checkpoints of one instant, each with the segments from a number on.</summary>
    /// <exception cref="AkkaKvException">A member failed, or the members change.</exception>
    public async Task<BackupReceipt> CutAsync(Dictionary<string, uint> from, SettledCluster members, CancellationToken stop)
    {
        BackupReceipt cut;
        await _cutTurn.WaitAsync(stop);
        try
        {
            var order = new BackupOrder(BackupAction.Cut, [.. from.Keys]) { From = from };
            cut = (await Openings.AwaitAsync(late => cluster.SendAsync(order, late), stop)).Value;
        }
        finally
        {
            _cutTurn.Release();
        }

        try
        {
            await members.RequireUnchangedAsync(cluster, stop);
            return cut;
        }
        catch
        {
            await CloseAsync(cut);
            throw;
        }
    }

    // A checkpoint that cannot be closed expires.
    public Task CloseAsync(BackupReceipt cut) => cluster.SendAsync(
        new BackupOrder(BackupAction.Close, [.. cut.Checkpoints.Select(static one => one.Node)], cut.Checkpoints[0].Id),
        CancellationToken.None);

    /// <summary>Names the first segment that the members must keep. Those that are not listed keep the same ones for longer.</summary>
    /// <returns>The failure of a member, which at worst costs a new base; null for none.</returns>
    public async Task<KvError?> KeepAsync(IReadOnlyList<string> members, Dictionary<string, uint> from, CancellationToken stop) =>
        (await cluster.SendAsync(new BackupOrder(BackupAction.Keep, members, follower) { From = from }, stop)).Error;

    /// <summary>Waits for a copy, and meanwhile renews what the members keep.</summary>
    public async Task<T> KeepDuringAsync<T>(Task<T> copy, IReadOnlyList<string> members, CancellationToken stop)
    {
        while (true)
        {
            Task waiting = copy.WaitAsync(KeptSegments.Lifetime / 10, time, CancellationToken.None);
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (copy.IsCompleted || stop.IsCancellationRequested)
                return await copy;
            await KeepAsync(members, [], CancellationToken.None);
        }
    }

    /// <summary>Reports a verified base or a new instant to its members, for their status. One that misses it gets the next.</summary>
    /// <param name="began">A timestamp from before the cut.</param>
    public Task ConfirmAsync(BackupAction action, IEnumerable<string> members, long began, CancellationToken stop) => cluster.SendAsync(
        new BackupOrder(action, [.. members]) { AgeMillis = (long)time.GetElapsedTime(began).TotalMilliseconds }, stop);

    public void Dispose()
    {
        _relayTurns.Dispose();
        _cutTurn.Dispose();
    }
}
