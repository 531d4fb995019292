using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.World;

namespace AkkaKv.Persistence.Tests.Simulation.Clients;

/// <summary>What one process does: its actors, projections and maintenance. All processes work in the same waves, so they collide.</summary>
/// <remarks>An entity may run in several processes at once, and may be erased while it runs.</remarks>
internal sealed class Workload(VirtualTime time, Scenario scenario, History history, RecordingClient client)
{
    /// <summary>Every event has the first tag. The copies of the second get deleted.</summary>
    public static readonly string[] Tags = ["every", "some"];

    private readonly HashSet<string> _running = [];

    // Until then it writes as the last release does. Some processes are a wave late, so their appends meet the migration.
    private readonly TimeSpan _upgradeAt =
        scenario.BeginsInLayout1 ? scenario.UpgradeAt + (time.Pick([0, 0, 1]) * scenario.WavePeriod) : TimeSpan.Zero;

    // The last release has neither erasures, large events nor a query of all events in layout 1.
    private bool IsUpgraded => time.Now >= _upgradeAt;

    /// <summary>Ends after the last wave. Its live queries continue.</summary>
    public async Task RunAsync()
    {
        await client.ConnectAsync();
        for (int query = time.Random.Next(3); query > 0; query--)
            _ = FollowAsync();
        await Task.WhenAll(Enumerable.Range(0, scenario.Actors).Select(_ => InEachWaveAsync(ActAsync)).Append(InEachWaveAsync(MaintainAsync)));
    }

    private async Task InEachWaveAsync(Func<Task> work)
    {
        while (time.Now < scenario.End)
        {
            await work();
            if (client.MustRestart && time.Chance(0.3))
                client.Kill();
            await time.SleepAsync(scenario.UntilNextWave(time.Now) + time.Millis(0, 100));
        }
    }

    // The plugin lets an actor recover only after the calls of its predecessor in the process.
    private async Task ActAsync()
    {
        string id = time.Pick(scenario.Ids);
        if (!_running.Add(id))
            return;
        if (await RecoverAsync(id) is { } state)
            await PersistAsync(id, state.Highest, state.Last);
        _running.Remove(id);
    }

    private async Task<(long Highest, int Last)?> RecoverAsync(string id)
    {
        SnapshotLoad load = await client.LoadAsync(new SnapshotLoad(id));
        if (!load.HasReturned)
            return null;
        SnapshotSave snapshot = load.Found > 0 ? (SnapshotSave)history.Calls[load.Found - 1] : new SnapshotSave(id, 0, 0);
        Read replay = await client.RecoverAsync(new Read(StreamNames.Events + id, snapshot.SequenceNr + 1) { IsRecovery = true });
        return replay is not { HasReturned: true, Highest: { } highest } ? null
            : highest <= snapshot.SequenceNr ? (snapshot.SequenceNr, snapshot.State)
            : (highest, replay.Events is [.., var last] && last.SequenceNr == highest ? last.Append : 0);
    }

    private async Task PersistAsync(string id, long highest, int last)
    {
        for (int appends = time.Random.Next(1, 8); appends > 0 && time.Now < scenario.End; appends--)
        {
            bool isLarge = IsUpgraded && time.Chance(scenario.LargeEvents);
            var append = new Append(id, highest + 1, highest + (isLarge ? 1 : time.Pick([1, 1, 2, 3])), Tags[..time.Pick([1, 1, 2])], last)
            {
                PrefersLayout1 = !IsUpgraded,
            };
            if ((await client.AppendAsync(append, isLarge ? 530_000 : time.Pick([0, 0, 60, 200]))).AcknowledgedAt == Call.Never)
                return;
            (highest, last) = (append.Highest, append.Number);
            await time.SleepAsync(time.Chance(0.08) ? scenario.UntilNextWave(time.Now) : time.Millis(0, time.Pick([0, 5, 60])));
            if (time.Chance(0.1))
                await client.SaveAsync(new SnapshotSave(id, highest, last));
            if (time.Chance(scenario.Deletions))
                await client.DeleteAsync(new Deletion(StreamNames.Events + id, Math.Max(1, highest - time.Random.Next(6))), !IsUpgraded);
        }
    }

    private async Task MaintainAsync()
    {
        await time.SleepAsync(time.Millis(0, 150));
        if (IsUpgraded && scenario.BeginsInLayout1 && time.Chance(0.1))
            await client.MigrateAsync();
        if (IsUpgraded && time.Chance(scenario.Erasures))
            await EraseAsync([.. Enumerable.Range(0, time.Pick([1, 1, 2])).Select(_ => time.Pick(scenario.Ids[..3])).Distinct()]);
        if (time.Chance(0.1))
            await client.ListIdsAsync(new IdListing());
        if (!time.Chance(0.3))
            return;
        Read read = await client.QueryAsync(new Read(DrawStream(), 0));
        if (read.Stream == StreamNames.Tags + Tags[1] && read.Events.Count > 0 && scenario.Deletions > 0)
            await client.DeleteAsync(new Deletion(read.Stream, time.Pick(read.Events).Offset), !IsUpgraded);
    }

    // A program may stop waiting for an erasure, and repeat it. The first call then continues beside the second.
    private async Task EraseAsync(string[] ids)
    {
        Task<Erase> first = client.EraseAsync(new Erase(ids));
        await Task.WhenAny(first, time.SleepAsync(TimeSpan.FromSeconds(3)));
        if (!first.IsCompleted || !(await first).HasReturned)
            await Task.WhenAll(first, client.EraseAsync(new Erase(ids)));
    }

    // A projection that stops from time to time, and resumes after its last offset.
    private async Task FollowAsync()
    {
        string stream = DrawStream();
        for (long from = 0; !client.MustRestart; await time.SleepAsync(time.Millis(0, time.Pick([10, 7000]))))
        {
            bool isOfActor = StreamNames.IsOfActor(stream);
            Read read = await client.QueryAsync(new Read(stream, from) { IsLive = true }, isOfActor ? int.MaxValue : time.Random.Next(1, 150));
            from = isOfActor || read.Events.Count == 0 ? from : read.Events[^1].Offset + 1;
        }
    }

    private string DrawStream() => time.Random.Next(4) switch
    {
        0 => StreamNames.Events + time.Pick(scenario.Ids),
        1 when IsUpgraded => StreamNames.All,
        _ => StreamNames.Tags + time.Pick(Tags),
    };
}
