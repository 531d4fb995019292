using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Cli.Tests.Backup;

/// <summary>Plans for drawn sources, clusters and flags run on a small model of the store, which evicts as a cache does.</summary>
public sealed class RestorePlanTests(ITestOutputHelper output)
{
    private const int Worlds = 2000;
    private const int ValueBytes = 1000;
    private const string Journal = "strong:journal";

    private static readonly string[] Names = ["cache", "plain", Journal, Projections.Bucket, "strong:counts"];

    [Fact]
    public void A_plan_gives_the_state_that_was_asked_for_and_counts_it() => ForEachPlan((world, plan, after) =>
    {
        foreach (string name in Names)
        {
            (Bucket before, Bucket saved, bool writes) = (world.Present[name], world.Saved[name], world.Flags.WritesKeysOf(name));
            bool isExact = world.Flags.Options.DeleteOthers || (name == Journal && world.Flags.ReplaceJournals && saved.Keys.Count > 0);
            var expected = new Dictionary<int, int>(writes && isExact ? [] : before.Keys);
            foreach ((int key, int value) in writes ? saved.Live : [])
                expected[key] = value;
            AreEqual(after[name].Keys, expected).ShouldBeTrue(name);
        }

        Bucket[] written = [.. Names.Where(world.Flags.WritesKeysOf).Select(name => world.Saved[name])];
        int deleted = Names.Sum(name => world.Present[name].Keys.Keys.Except(after[name].Keys.Keys).Count());
        plan.Counts.ShouldBe(new KeyCounts(written.Sum(one => one.Live.Count), 0, written.Sum(one => one.Keys.Count - one.Live.Count), deleted));
    });

    [Fact]
    public void Only_delete_others_changes_the_settings_of_a_bucket_with_keys_or_shortens_a_history() => ForEachPlan((world, plan, after) =>
    {
        foreach (string name in Names)
        {
            (Bucket before, BucketSettings? saved, BucketSettings? found) = (world.Present[name], world.Saved[name].Settings, after[name].Settings);
            bool restores = world.Flags.Covers(name) && world.Flags.Restores(BackupParts.Settings);
            if (restores && (world.Flags.Options.DeleteOthers || (before.Keys.Count == 0 && before.Settings is null)))
                found.ShouldBe(saved, name);
            else if (!restores || before.Keys.Count > 0)
                found.ShouldBe(before.Settings, name);
            else
                (found?.History ?? TimeSpan.Zero).ShouldBeGreaterThanOrEqualTo(before.Settings?.History ?? TimeSpan.Zero, name);
            if (restores && saved is not null && found != saved)
                plan.Notes.ShouldContain(note => note.StartsWith($"bucket {name} keeps", StringComparison.Ordinal));
        }
    });

    [Fact]
    public void A_journal_is_never_mixed_and_an_offset_goes_back_only_with_its_counts() => ForEachPlan((world, _, after) =>
    {
        (Dictionary<int, int> before, Dictionary<int, int> found) = (world.Present[Journal].Keys, after[Journal].Keys);
        (AreEqual(found, before) || AreEqual(found, world.Saved[Journal].Live)).ShouldBeTrue("the journal is the old or the saved one");
        if (!world.Flags.ReplacesJournals)
            before.Except(found).ShouldBeEmpty();
        if (!world.Flags.Options.DeleteOthers && world.Present[Projections.Bucket].Keys.Except(after[Projections.Bucket].Keys).Any())
            after["strong:counts"].Keys.Except(world.Saved["strong:counts"].Live).ShouldBeEmpty();
    });

    [Fact]
    public void Numbers_continue_unless_they_are_skipped_and_jump_only_in_another_cluster() => ForEachPlan((world, plan, _) =>
    {
        (bool isOwn, bool skips) = (world.Origin == "own", !world.Flags.Restores(BackupParts.Numbers));
        (plan.Numbers.Continues, plan.Numbers.Raised.Count, plan.Numbers.SequenceGap > 0).ShouldBe((isOwn || !skips, isOwn || skips ? 0 : 1, !isOwn && !skips));
    });

    [Fact]
    public void Delete_others_is_refused_only_for_a_source_without_keys_or_with_an_overfull_cache() => ForEachWorld((world, plan) =>
    {
        if (world.Flags.Options is { DeleteOthers: true, Bucket: null, Skip: BackupParts.None })
            (plan.Refusals.Count > 0).ShouldBe(Names.All(name => world.Saved[name].Keys.Count == 0) || world.Saved["cache"].Live.Count > world.Saved["cache"].Room);
    });

    [Theory]
    [InlineData(2, null, "its keys have 1 owners")]
    [InlineData(null, 60, "a store in memory")]
    public void Settings_that_the_cluster_would_refuse_are_refused_by_the_plan(int? w, int? historySeconds, string cause)
    {
        var settings = new BucketSettings { W = w, History = TimeSpan.FromSeconds(1) * historySeconds };
        var saved = new SavedState(new Dictionary<string, SavedBucket> { ["b"] = new() { Settings = settings } }, []);
        var present = new PresentState("own", new Dictionary<string, PresentBucket>()) { Ring = (3, 1), IsInMemory = true };

        RestorePlanner.Plan(saved, present, new(new RestoreOptions())).Refusals.ShouldHaveSingleItem().ShouldContain(cause);
        RestorePlanner.Plan(saved, present, new(new RestoreOptions { Skip = BackupParts.Settings })).Refusals.ShouldBeEmpty();
    }

    private static bool AreEqual(Dictionary<int, int> left, Dictionary<int, int> right) => left.Count == right.Count && !left.Except(right).Any();

    // The worst order: all keys are written before any is deleted.
    private static Bucket Run(BucketPlan? plan, Bucket before, Bucket saved, bool writes)
    {
        if (plan is null)
            return before;
        var bucket = new Bucket(new Dictionary<int, int>(before.Keys), plan.During);
        foreach ((int key, int value) in writes ? saved.Live : [])
            bucket.Keys[key] = value;
        Evict(bucket);
        foreach (int key in plan.DeletesOthers ? bucket.Keys.Keys.Except(saved.Live.Keys).ToArray() : [])
            bucket.Keys.Remove(key);
        return Evict(bucket with { Settings = plan.After });

        static Bucket Evict(Bucket cache)
        {
            while (cache.Keys.Count > cache.Room)
                cache.Keys.Remove(cache.Keys.Keys.Min());
            return cache;
        }
    }

    private void ForEachPlan(Action<World, RestorePlan, Dictionary<string, Bucket>> check)
    {
        int accepted = 0;
        ForEachWorld((world, plan) =>
        {
            if (plan.Refusals.Count > 0)
                return;
            accepted++;
            check(world, plan, Names.ToDictionary(name => name, name =>
                Run(plan.Buckets.SingleOrDefault(one => one.Name == name), world.Present[name], world.Saved[name], world.Flags.WritesKeysOf(name))));
        });
        accepted.ShouldBeInRange(Worlds / 4, Worlds * 9 / 10);
    }

    private void ForEachWorld(Action<World, RestorePlan> check)
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (int count = 0; count < Worlds; count++)
        {
            var world = World.Draw(random);
            check(world, RestorePlanner.Plan(world.SavedState(), world.PresentState(), world.Flags));
        }
    }

    /// <param name="Keys">A negative value has expired.</param>
    private sealed record Bucket(Dictionary<int, int> Keys, BucketSettings? Settings)
    {
        public Dictionary<int, int> Live => Keys.Where(key => key.Value >= 0).ToDictionary();

        /// <summary>The keys that it holds without evicting.</summary>
        public long Room => Settings?.EvictAboveBytes / ValueBytes ?? long.MaxValue;
    }

    private sealed record World(Dictionary<string, Bucket> Saved, Dictionary<string, Bucket> Present, RestoreFlags Flags, string Origin)
    {
        public static World Draw(Random random)
        {
            bool isImport = random.Next(3) == 0, replaces = random.Next(2) == 0;
            var options = new RestoreOptions
            {
                Bucket = isImport || random.Next(3) > 0 ? null : Names[random.Next(Names.Length)],
                DeleteOthers = replaces && !isImport,
                Skip = random.Next(3) > 0 ? BackupParts.None : (BackupParts)random.Next(16) & (isImport ? BackupParts.Numbers : ~BackupParts.None),
            };
            var saved = Names.ToDictionary(name => name, name => BucketOf(name, isSaved: true));
            var present = Names.ToDictionary(name => name, name => BucketOf(name, isSaved: false));
            var flags = new RestoreFlags(options) { IsImport = isImport, ReplaceJournals = replaces && isImport };
            return new World(saved, present, flags, random.Next(2) == 0 ? "own" : "other");

            // The cluster's own cache is within its size, and a backup may have been made before its evictions.
            Bucket BucketOf(string name, bool isSaved)
            {
                BucketSettings? settings = (isSaved && isImport) || random.Next(2) == 0 ? null : new()
                {
                    EvictAboveBytes = name == "cache" && random.Next(4) > 0 ? random.Next(1, 8) * ValueBytes : null,
                    History = random.Next(2) == 0 ? TimeSpan.FromHours(random.Next(1, 3)) : null,
                    DefaultTtl = random.Next(2) == 0 ? TimeSpan.FromHours(1) : null,
                };
                var bucket = new Bucket([], settings);
                for (int draws = random.Next(3) * random.Next(4); draws > 0 && (isSaved || bucket.Keys.Count < bucket.Room); draws--)
                    bucket.Keys[random.Next(6)] = random.Next(isSaved && !StrongNames.IsStrong(name) ? -1 : 0, 2);
                return bucket;
            }
        }

        public SavedState SavedState() => new(
            Saved.ToDictionary(one => one.Key, one => SavedBucketOf(one.Key, one.Value)),
            [new SavedOrigin(Origin, DateTimeOffset.UnixEpoch, new SavedNumbers(1, 1, 1))]);

        public PresentState PresentState() => new("own", Present.ToDictionary(one => one.Key, one => PresentBucketOf(one.Key, one.Value)))
        {
            MovedOffsets = Replaced(Projections.Bucket),
        };

        private Dictionary<int, int> Written(string name) => Flags.WritesKeysOf(name) ? Saved[name].Live : [];

        private int Replaced(string name) => Written(name).Count(one => Present[name].Keys.GetValueOrDefault(one.Key, one.Value) != one.Value);

        private SavedBucket SavedBucketOf(string name, Bucket bucket) => new()
        {
            Keys = Flags.WritesKeysOf(name) ? new KeyCounts(Written: bucket.Live.Count, Expired: bucket.Keys.Count - bucket.Live.Count) : default,
            Size = new StoredSize(Written(name).Count * ValueBytes, Written(name).Count * ValueBytes),
            HasJournal = name == Journal && Written(name).Count > 0,
            Settings = bucket.Settings,
        };

        private PresentBucket PresentBucketOf(string name, Bucket bucket)
        {
            int others = bucket.Keys.Keys.Except(Written(name).Keys).Count();
            return new PresentBucket
            {
                Settings = bucket.Settings, HasKeys = bucket.Keys.Count > 0, Bytes = bucket.Keys.Count * ValueBytes, Others = others,
                OtherBytes = others * ValueBytes, Differs = Replaced(name) > 0,
                Marker = name == Journal && bucket.Keys.Count > 0 ? JournalMarker.Initial : null,
            };
        }
    }
}
