using AkkaKv.Node.Hosting;
using AkkaKv.Server.Tests.Purging;

namespace AkkaKv.Server.Tests.Features;

/// <summary>The steps of one seed. After each step the cluster must equal the model.</summary>
internal sealed class FeatureRun : IAsyncDisposable
{
    private const int Steps = 14;

    private readonly FeatureWorld _world;
    private readonly WriteSteps _writes;
    private readonly Followers _followers;
    private readonly JournalSteps _journal;
    private readonly CopySteps _copies;
    private readonly RestoreSteps _restores;

    public FeatureRun(int seed)
    {
        _world = new FeatureWorld(seed);
        (_writes, _followers, _journal, _copies) = (new(_world), new(_world), new(_world), new(_world));
        _restores = new RestoreSteps(_world, _copies, _journal, _followers);
    }

    /// <summary>The steps so far, a line each.</summary>
    public string Story => $"{_world.Nodes} nodes\n{_world.Steps}";

    /// <summary>Each feature with its steps. A new feature adds a line here, and what it stores to <see cref="StoreModel"/>.</summary>
    private Func<Task>[][] Features =>
    [
        [PassHourAsync, _writes.ChangeLifetimeAsync],
        [_writes.ResizeCacheAsync, _writes.ResizeCacheAsync, _writes.ChurnAsync],
        [_writes.EmptyAsync],
        [_writes.ChangeHistoryAsync, _followers.FollowAsync, _followers.FollowAsync],
        [_followers.StartOrStopAsync],
        [_journal.PersistAsync, _journal.ProjectAsync, _journal.DeleteEventsAsync],
        [_copies.BackUpAsync, _restores.RestoreAsync, _restores.RestoreAsync],
        [_copies.AddInstantAsync, _restores.RestoreAsync],
        [_copies.ExportAsync, _restores.RestoreAsync, _restores.ImportHalfAsync],
        [PurgeAsync],
        [RestartAsync, LoseClusterAsync],
    ];

    // A seed uses only some features, so that the steps of two or three meet often (Groce et al., "Swarm Testing").
    public async Task RunAsync()
    {
        await _world.FoundAsync();
        await KeepHistoryOfUsersAsync();
        Func<Task>[][] features = Features;
        _world.Random.Shuffle(features);
        Func<Task>[] steps = [.. features.Take(_world.Random.Next(3, 7)).SelectMany(feature => feature)];
        for (int step = 0; step < Steps; step++)
        {
            for (int writes = _world.Random.Next(4); writes > 0; writes--)
            {
                await _writes.AnyAsync();
                if (writes == 1 || _world.Model.Settings.Cache == CacheSize.Tiny)
                    await _world.CheckAsync();
            }

            await _followers.CheckAsync();
            await _world.Pick<Func<Task>>(steps)();
            await _world.CheckAsync();
            await _followers.CheckAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopProgramsAsync();
        await _world.DisposeAsync();
    }

    private async Task KeepHistoryOfUsersAsync() => await _world.RunAsync("bucket", "set", StoreModel.Users, "--history", "7d");

    private Task PassHourAsync()
    {
        _world.Say("an hour passes");
        return _world.PassHourAsync();
    }

    // The hour lets the keys forget the results of their requests, for which a purge would wait.
    private async Task PurgeAsync()
    {
        await PassHourAsync();
        await _followers.CatchUpAsync();
        await PassHourAsync();
        _world.Say("purge");
        await _world.Cluster.Api.PurgeAsync();

        IEnumerable<string> live = _world.Model.Keys.Values.SelectMany(held => Held.MarksIn(held.Marks)).Concat(_world.Model.Events);
        MarkedValues.TextsIn(_world.Cluster.DataDirectory)
            .SelectMany(file => Held.MarksIn(file.Text).Except(live, StringComparer.Ordinal).Select(mark => $"{mark} in {file.Path}"))
            .ShouldBeEmpty();
    }

    private async Task RestartAsync()
    {
        _world.Say("restart");
        await StopProgramsAsync();
        await _world.Cluster.RestartAsync();
        (await _world.ReadSettingsAsync()).ShouldBe(_world.Model.Settings);
    }

    private async Task LoseClusterAsync()
    {
        SavedState state = await _copies.PickAsync();
        await PassHourAsync();
        _world.Say("a new cluster replaces the lost one");
        await StopProgramsAsync();
        await _world.FoundAsync();
        await _restores.RefillAsync(state);
        await KeepHistoryOfUsersAsync();
    }

    private async Task StopProgramsAsync()
    {
        await _followers.DisposeAsync();
        await _journal.DisposeAsync();
    }
}
