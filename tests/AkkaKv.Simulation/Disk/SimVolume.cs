using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Simulation.Disk;

/// <summary>The folders of the machine that writes backups. Each call that changes one of them is a step, and can fail.</summary>
/// <param name="seam">Gives a folder as the writer sees it.</param>
internal sealed class SimVolume(RandomSource random, Func<IStoreDisk, IStoreDisk> seam) : IBackupVolume
{
    /// <summary>A step that is never reached.</summary>
    public const int Never = int.MaxValue;

    private readonly SortedDictionary<string, SimDisk> _folders = new(StringComparer.Ordinal);
    private readonly bool _hasLinks = random.Next(8) > 0;
    private int _errorStep = Never;
    private int _crashStep = Never;

    /// <summary>The steps since the faults were planned.</summary>
    public int Steps { get; private set; }

    public bool HasCrashed => Steps >= _crashStep;

    /// <summary>Plans an I/O error and a crash. The next step is step 1.</summary>
    public void PlanFaults(int errorStep, int crashStep) => (Steps, _errorStep, _crashStep) = (0, errorStep, crashStep);

    public SimDisk? Find(string path) => _folders.GetValueOrDefault(path);

    public IStoreDisk CreateFolder(string path)
    {
        Step();
        _folders.Add(path, new SimDisk(path, random) { SharedFaults = CrashesNow });
        return seam(_folders[path]);
    }

    public bool TryLink(string existingPath, string path)
    {
        if (!_hasLinks || Find(Path.GetDirectoryName(existingPath)!)?.Find(Path.GetFileName(existingPath)) is not { } file)
            return false;
        _folders[Path.GetDirectoryName(path)!].Link(Path.GetFileName(path), file);
        return true;
    }

    public void DeleteFolder(string path)
    {
        SimDisk[] folders = [.. _folders.Values.Where(one => one.Directory == path || Path.GetDirectoryName(one.Directory) == path)];
        foreach (SimDisk folder in folders.OrderBy(_ => random.NextUInt64()))
        {
            foreach (string name in folder.List())
                folder.Delete(name);
        }

        Step();
        foreach (SimDisk folder in folders)
            _folders.Remove(folder.Directory);
    }

    public void LosePower()
    {
        foreach (SimDisk folder in _folders.Values)
            folder.LosePower();
    }

    /// <summary>Counts a step, and throws the fault that is planned for it.</summary>
    public void Step()
    {
        if (CrashesNow())
            throw new PowerCutException();
    }

    private bool CrashesNow()
    {
        // A crashed process runs no finally block and no other task, so their calls must have no effect.
        if (HasCrashed)
            throw new PowerCutException();
        return ++Steps == _errorStep ? throw new IOException("input/output error") : HasCrashed;
    }
}
