using System.Text.Json;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Server.Tests.Features;

/// <summary>Restores and imports with drawn flags. Each gives the state that it asks for, or is refused and changes nothing.</summary>
internal sealed class RestoreSteps(FeatureWorld world, CopySteps copies, JournalSteps journal, Followers followers)
{
    public async Task RestoreAsync()
    {
        SavedState state = await copies.PickAsync();
        string? bucket = !state.IsExport && world.Draws(30) ? world.Pick<string>(StoreModel.Buckets) : null;
        await RunAsync(new Request(state, bucket, Replaces: world.Draws(50), SkipsSettings: !state.IsExport && world.Draws(20)));
    }

    /// <summary>Restores everything into the empty cluster that has replaced a lost one.</summary>
    public Task RefillAsync(SavedState state) => RunAsync(new Request(state, Bucket: null, Replaces: world.Draws(50), SkipsSettings: false));

    /// <summary>A pipe that ends early is no state of the cluster.</summary>
    public async Task ImportHalfAsync()
    {
        if (await copies.PickAsync() is not { IsExport: true } state)
            return;
        world.Say($"pipe half of state {copies.NumberOf(state)} into an import");
        byte[] export = await File.ReadAllBytesAsync(state.Command[1]);
        (await world.TryAsync(["import", "-", "--replace-journals"], export[..^10])).Code.ShouldNotBe(0);
        await CheckJournalAsync(world.Model);
    }

    private static long CountOf(CliRun run, string name) => JsonElement.Parse(run.Out).GetProperty(name).GetInt64();

    private static string[] ChangesIn(CliRun dryRun) =>
    [
        .. dryRun.Error.Split('\n').Where(line => line.Split(' ') is ["add" or "replace" or "delete", var key]
            && StoreModel.Buckets.Any(bucket => key.StartsWith($"{bucket}/", StringComparison.Ordinal))).Order(StringComparer.Ordinal),
    ];

    private async Task RunAsync(Request request)
    {
        (StoreModel before, StoreModel saved) = (world.Model, request.State.Model.At(world.Hour));
        world.Say($"{request.State.Command[0]} state {copies.NumberOf(request.State)} {string.Join(' ', request.Flags)}");
        string[] command = [.. request.State.Command, .. request.Flags, "-o", "json"];

        // A running journal gives its last events their offsets, which would add keys between the two commands.
        await journal.DisposeAsync();
        CliRun dry = await world.TryAsync([.. command, "--dry-run"]), real = await world.TryAsync(command);
        world.Say($"  {real.Code}: {real.Error.ReplaceLineEndings(" ")} {real.Out.ReplaceLineEndings("")}");

        real.Code.ShouldBe(dry.Code, dry.Error);
        bool leavesOffset = request is { State.IsExport: true, Replaces: true } && before.HasOffset && !saved.HasOffset;
        if (real.Code != 0)
        {
            MayBeRefused(request, before, saved).ShouldBeTrue("the refusal has no cause");
            (await world.ReadSettingsAsync()).ShouldBe(before.Settings);
            await CheckJournalAsync(before);
            if (!real.Error.Contains("the offsets strong:projections/events stay", StringComparison.Ordinal))
                return;
            leavesOffset.ShouldBeTrue("the refusal names an offset that would not stay");
            await journal.RebuildAsync();
            await RunAsync(request);
            return;
        }

        world.Model = before.Restored(saved, request.Bucket, request.DeletesOthers) with { Settings = await world.ReadSettingsAsync() };
        CheckSettings(request, before.Settings, saved.Settings);
        CheckCounts(dry, real, before.ChangesTo(world.Model));
        await world.CheckAsync();

        // A journal may exist without events, which the model does not know.
        bool hasJournal = !saved.Events.IsEmpty || (request.Replaces && dry.Error.Contains("journal", StringComparison.Ordinal));
        (hasJournal && leavesOffset).ShouldBeFalse("the offset stays beside another journal");
        await CheckJournalAsync(request.Bucket is null && (request.DeletesOthers || hasJournal) ? saved : before);
    }

    private void CheckCounts(CliRun dry, CliRun real, string[] changes)
    {
        // The model knows only the hour of an expiry, so it cannot tell whether a key has got another one within that hour.
        IEnumerable<string> unsure = world.Model.Keys.Where(entry => entry.Value.LastHour is not null).Select(entry => $"replace {entry.Key}");
        ChangesIn(dry).Except(unsure.Except(changes)).ShouldBe(changes);
        foreach (string name in new[] { "written", "expired", "failed" })
            CountOf(real, name).ShouldBe(CountOf(dry, name), name);
        CountOf(dry, "deleted").ShouldBe(dry.Error.Split('\n').Count(IsDelete));

        // A running projection writes and deletes its own keys while the restore changes their source.
        if (followers.IsProjecting)
            CountOf(real, "deleted").ShouldBeGreaterThanOrEqualTo(changes.Count(IsDelete));
        else
            CountOf(real, "deleted").ShouldBe(CountOf(dry, "deleted"));

        static bool IsDelete(string line) => line.StartsWith("delete ", StringComparison.Ordinal);
    }

    // The state may have no keys, a cache may be too small for them, and a journal may have events that the request must not delete.
    private bool MayBeRefused(Request request, StoreModel before, StoreModel saved) =>
        ((request.Bucket is not null || request.DeletesOthers) && !saved.Keys.Keys.Any(place => (request.Bucket ?? place.Bucket) == place.Bucket))
        || (request.Bucket is null or StoreModel.Cache && (before.Settings.Cache == CacheSize.Tiny || saved.Settings.Cache == CacheSize.Tiny))
        || (request.Bucket is null && journal.IsUsed && !request.DeletesOthers);

    private void CheckSettings(Request request, ModelSettings before, ModelSettings saved)
    {
        ModelSettings found = world.Model.Settings;
        bool restores = !request.State.IsExport && !request.SkipsSettings;
        ModelSettings ofOrders = restores && request.Bucket is null or StoreModel.Orders ? saved : before;
        ModelSettings ofCache = restores && request.Bucket is null or StoreModel.Cache ? saved : before;
        if (request.DeletesOthers || !restores)
        {
            found.ShouldBe(ofOrders with { Cache = ofCache.Cache });
        }
        else
        {
            found.Cache.ShouldBeOneOf(before.Cache, ofCache.Cache);
            (found.HasHistory || !before.HasHistory).ShouldBeTrue("the history is kept");
        }

        if (found.Cache == CacheSize.Tiny)
            world.Model.LinesOf(StoreModel.Cache).Length.ShouldBeLessThanOrEqualTo(1, "the restored keys fit into the cache");
    }

    private async Task CheckJournalAsync(StoreModel expected)
    {
        if (!journal.IsUsed)
            return;
        world.Model = world.Model with { Events = expected.Events, DeletedEvents = expected.DeletedEvents };
        (await journal.RecoverAsync()).ShouldBe(string.Concat(expected.Events));
        await journal.ProjectAsync();
    }

    /// <param name="State">The state that it asks for.</param>
    /// <param name="Bucket">Null for all.</param>
    /// <param name="Replaces">A restore deletes the other keys, and an import replaces the journal.</param>
    /// <param name="SkipsSettings">The buckets keep their settings.</param>
    private sealed record Request(SavedState State, string? Bucket, bool Replaces, bool SkipsSettings)
    {
        public bool DeletesOthers => Replaces && !State.IsExport;

        public string[] Flags =>
        [
            .. Bucket is null ? [] : new[] { "--bucket", Bucket },
            .. !Replaces ? [] : new[] { State.IsExport ? "--replace-journals" : "--delete-others" },
            .. !SkipsSettings ? [] : new[] { "--skip", "settings" },
        ];
    }
}
