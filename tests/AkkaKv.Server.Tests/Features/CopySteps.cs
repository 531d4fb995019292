using AkkaKv.Api.Backups;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Server.Tests.Backups;

namespace AkkaKv.Server.Tests.Features;

/// <summary>A state that a backup or an export has.</summary>
/// <param name="Command">Restores or imports it.</param>
/// <param name="Model">The cluster at its time.</param>
internal sealed record SavedState(string[] Command, StoreModel Model)
{
    public bool IsExport => Command[0] == "import";
}

/// <summary>Makes whole backups, instants of a continuous backup in the same folder, and exports.</summary>
internal sealed class CopySteps(FeatureWorld world)
{
    private readonly List<SavedState> _states = [];

    private string Folder => world.Files.File("backups");

    public async Task<SavedState> PickAsync()
    {
        if (_states.Count == 0)
            await BackUpAsync();
        return world.Pick<SavedState>(_states);
    }

    public async Task BackUpAsync()
    {
        world.Say($"backup create: state {_states.Count}");
        string folder = (await world.Cluster.Api.BackupAsync(Folder)).Folder;
        string[] byTime = ["restore", Folder, "--at", $"{world.Clock.GetUtcNow():O}"];
        _states.Add(new SavedState(world.Draws(70) ? ["restore", folder] : byTime, world.Model));
    }

    public async Task AddInstantAsync()
    {
        world.Say($"backup follow: state {_states.Count}");
        (DateTimeOffset began, DateTimeOffset newest) = (world.Clock.GetUtcNow().AddMilliseconds(1), default);
        using var stop = new CancellationTokenSource();
        var options = new FollowOptions { Interval = TimeSpan.FromMilliseconds(100) };
        Task following = world.Cluster.Api.BackupContinuouslyAsync(Folder, options, cancellationToken: stop.Token);
        await Wait.UntilAsync("the follower adds an instant", async () => following.IsCompleted || (newest = await NewestAsync()) > began);
        await stop.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => following);
        _states.Add(new SavedState(["restore", Folder, "--at", $"{newest:O}"], world.Model));
    }

    public async Task ExportAsync()
    {
        world.Say($"export: state {_states.Count}");
        string file = world.Files.File($"{_states.Count}.jsonl");
        await world.RunAsync("export", file);
        _states.Add(new SavedState(["import", file], world.Model));
    }

    public int NumberOf(SavedState state) => _states.IndexOf(state);

    private async Task<DateTimeOffset> NewestAsync() =>
        (await RunningFollower.PeriodsAsync(Folder)).Select(period => period.To).DefaultIfEmpty().Max();
}
