using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Disk;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// Writes two backups from the checkpoints of a run, as <c>akkakv backup create</c> does. The second is written again for each of its
/// steps: with a crash at that step, and with an error at that step that a crash may follow.
/// </summary>
internal sealed class BackupCrashDrill
{
    /// <summary>The promise about interrupted backups.</summary>
    public const string Promise = "a backup with a manifest is complete, and a reported backup survives a power failure";

    private const string Previous = "previous";
    private const string Next = "next";
    private const int NodesMax = 2;
    private const int PartBytes = 24 << 10;
    private const int Never = SimVolume.Never;

    private static readonly byte[] Manifest = [.. "This manifest is longer than a sector, so a power failure can tear it."u8];

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly SimVolume _volume;
    private readonly CheckpointSnapshot[] _previous;
    private readonly CheckpointSnapshot[] _next;
    private readonly bool _isFull;

    /// <param name="checkpoints">Oldest first.</param>
    public BackupCrashDrill(SimWorld world, IReadOnlyList<CheckpointSnapshot> checkpoints)
    {
        _world = world;
        _random = world.Streams.Of("backup-crashes");
        _volume = new SimVolume(_random, world.Seams.BackupDisk);
        _isFull = _random.Chance(0.2);
        // Prefer nodes with several checkpoints: their files have changed between the backups.
        var nodes = checkpoints.GroupBy(static one => one.Node).OrderByDescending(static node => node.Count()).Take(NodesMax).ToList();
        _previous = [.. nodes.Select(static node => node.First())];
        _next = [.. nodes.Select(static node => node.Last())];
    }

    public void Run()
    {
        if (_world.Violation is not null)
            return;
        TryWrite(new BackupWriter(_volume, Previous, previousFolder: null), _previous);
        int steps = Attempt(errorStep: Never, crashStep: Never);
        for (int step = 1; step <= steps && _world.Violation is null; step++)
        {
            Attempt(errorStep: Never, crashStep: step);
            Attempt(errorStep: step, crashStep: step + _random.Between(1, steps));
        }

        // Only after an error in the last step does the cleanup find a manifest, so each step of that cleanup gets a crash.
        for (int step = Attempt(errorStep: steps, crashStep: Never); step > steps && _world.Violation is null; step--)
            Attempt(errorStep: steps, crashStep: step);
    }

    /// <returns>The number of steps that ran.</returns>
    private int Attempt(int errorStep, int crashStep)
    {
        _volume.PlanFaults(errorStep, crashStep);
        bool isReported = TryWrite(new BackupWriter(_volume, Next, _isFull ? null : Previous), _next);
        int steps = _volume.Steps;
        string? problem = ProblemOfResult(isReported, hadFault: steps >= Math.Min(errorStep, crashStep)) ?? ProblemOfFiles(isReported);
        // The first check saw the files as a killed process leaves them.
        _volume.LosePower();
        if ((problem ?? ProblemOfFiles(isReported)) is { } found)
            _world.Fail(Promise, $"{found} (error: {Describe(errorStep)}, crash: {Describe(crashStep)})");
        _volume.PlanFaults(Never, Never);
        _volume.DeleteFolder(Next);
        return steps;

        string Describe(int step) => step <= steps ? $"step {step}" : "none";
    }

    private bool TryWrite(BackupWriter writer, CheckpointSnapshot[] nodes)
    {
        try
        {
            // All reads are synchronous, so this does not block.
            return writer.WriteAsync([.. nodes.Zip(_previous, SourceOf)], Verify, Manifest).GetAwaiter().GetResult();
        }
        catch (Exception fault) when (fault is IOException or PowerCutException)
        {
            return false;
        }
    }

    // BackupDrill has verified the checkpoints. This rejects a backup that has its manifest too early.
    private bool Verify()
    {
        _volume.Step();
        return Find(Next, BackupWriter.ManifestName) is null;
    }

    // An error in a read is a node that fails during the download.
    private BackupSource SourceOf(CheckpointSnapshot node, CheckpointSnapshot previous) =>
        new(node.Node, node.Files, previous.Files, (index, offset) =>
        {
            _volume.Step();
            return Task.FromResult(node.Read(index, (int)offset, PartBytes));
        });

    private string? ProblemOfResult(bool isReported, bool hadFault) => (isReported, hadFault) switch
    {
        (true, true) => "the writer ignored a fault",
        (false, false) => "the writer failed without a fault",
        (false, true) when !_volume.HasCrashed && _volume.Find(Next) is not null => "a failed backup left its folder",
        _ => null,
    };

    private string? ProblemOfFiles(bool isReported) =>
        DamageOf(Previous, _previous) ?? (isReported || Find(Next, BackupWriter.ManifestName) is not null ? DamageOf(Next, _next) : null);

    private string? DamageOf(string folder, CheckpointSnapshot[] nodes)
    {
        if (Find(folder, BackupWriter.ManifestName) is not { } manifest || !manifest.Content.SequenceEqual(Manifest))
            return $"the manifest of the {folder} backup is missing or damaged";
        foreach (CheckpointSnapshot node in nodes)
        {
            foreach ((int index, var file) in node.Files.Index())
            {
                if (Find(Path.Combine(folder, node.Node), file.Name) is not { } copy || !node.Matches(index, copy.Content))
                    return $"the {folder} backup has a manifest, but the file '{file.Name}' of {node.Node} is missing or damaged";
            }
        }

        return null;
    }

    private SimFile? Find(string folder, string name) => _volume.Find(folder)?.Find(name);
}
