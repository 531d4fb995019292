namespace AkkaKv.Storage.Tests.Disk;

/// <summary>A temporary directory for one test, deleted on dispose.</summary>
public sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("akkakv-storage-").FullName;

    /// <summary>
    /// Copies the files as a process killed now would leave them, into a new directory inside this one. Without the file "origin" the
    /// store does not notice that it is a copy.
    /// </summary>
    public string CopyOf(string directory)
    {
        string copy = System.IO.Path.Combine(Path, Guid.NewGuid().ToString("N"));
        Directory.CreateDirectory(copy);
        foreach (string file in Directory.EnumerateFiles(directory).Where(file => System.IO.Path.GetFileName(file) is not ("lock" or "origin")))
            File.Copy(file, System.IO.Path.Combine(copy, System.IO.Path.GetFileName(file)));
        return copy;
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
