using System.Text.Json;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Export;

/// <summary>How far an export is: all keys before the cursor are in the first bytes of its file.</summary>
/// <param name="Version">That of the export. A position without one is refused, because its file lacks the first line.</param>
internal sealed record ExportPosition(string? Bucket, ulong Cursor, long Keys, long Failed, long Bytes, string ClusterId, int Version);

/// <summary>The file of an export. It gets its name only when it is complete, so that a part is never taken for the whole.</summary>
internal sealed class ExportFile : IDisposable
{
    private const string PartialExtension = ".partial";
    private const string PositionExtension = ".position";

    private readonly LocalDisk _disk;
    private readonly string _name;
    private readonly FileStream _output;

    /// <exception cref="UsageException">The file exists, or its parts do not fit the options.</exception>
    public ExportFile(string path, string clusterId, string? bucket, bool resumes)
    {
        string partial = path + PartialExtension;
        if (Path.Exists(path))
            throw new UsageException($"{path} exists. Delete it, or choose another file");
        if (resumes && !File.Exists(partial))
            throw new UsageException($"there is no {partial} to continue. Leave --resume out");

        // A part without a position is of no use, and is overwritten.
        if (!resumes && File.Exists(partial) && File.Exists(path + PositionExtension))
            throw new UsageException($"{partial} is an interrupted export. Continue it with --key-by-key --resume, or delete it");
        (_disk, _name) = (new LocalDisk(Path.GetDirectoryName(Path.GetFullPath(path))!), Path.GetFileName(path));
        if (!resumes)
            _disk.Delete(_name + PositionExtension);
        Start = ReadPosition(path + PositionExtension) ?? new ExportPosition(bucket, 0, 0, 0, 0, clusterId, ExportHeader.Plain);
        if (Start.ClusterId != clusterId)
            throw new UsageException($"{partial} is an export of cluster {Start.ClusterId}. Give an --endpoint of that one, or delete it");
        if (Start.Bucket != bucket || Start.Bytes < 0 || (resumes && new FileInfo(partial).Length < Start.Bytes))
            throw new UsageException($"{partial} was begun with another --bucket, or was shortened since. Delete it, and start again");
        _output = PrivateFiles.Open(partial, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite, bufferBytes: 1 << 16);
        _output.SetLength(Start.Bytes);
        _output.Position = Start.Bytes;
    }

    public ExportPosition Start { get; }

    public Stream Output => _output;

    /// <summary>A folder for the temporary backup. Its name is fixed, so the next export deletes what a killed one has left.</summary>
    public string Scratch => Path.Combine(_disk.Directory, $"{_name}{PartialExtension}.backup");

    /// <summary>Keeps other exports away from the file, until it is disposed or the process ends.</summary>
    /// <exception cref="UsageException">Another export has the file.</exception>
    public static IDisposable Lock(string path)
    {
        string lockPath = path + PartialExtension + ".lock";
        try
        {
            return File.OpenHandle(lockPath, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);
        }
        catch (IOException) when (File.Exists(lockPath))
        {
            throw new UsageException($"another export is writing {path}. Wait for it, or stop it");
        }
    }

    /// <summary>Makes the lines durable, and records where to continue.</summary>
    public void Save(ulong cursor, long keys, long failed)
    {
        Sync();
        ExportPosition position = Start with { Cursor = cursor, Keys = keys, Failed = failed, Bytes = _output.Position };
        WholeFile.Replace(_disk, _name + PositionExtension, JsonSerializer.SerializeToUtf8Bytes(position));
    }

    /// <summary>Gives the file its name.</summary>
    public void Complete()
    {
        Sync();
        _output.Dispose();
        _disk.Rename(_name + PartialExtension, _name);
        _disk.Delete(_name + PositionExtension);
        _disk.SyncDirectory();
    }

    /// <summary>Deletes an export that cannot be continued.</summary>
    public void Discard()
    {
        _output.Dispose();
        _disk.Delete(_name + PartialExtension);
    }

    public void Dispose() => _output.Dispose();

    private void Sync()
    {
        _output.Flush();

        // The sync of a stream hides errors.
        using IStoreFile file = _disk.Open(_name + PartialExtension);
        file.Sync();
    }

    private static ExportPosition? ReadPosition(string path)
    {
        try
        {
            return File.Exists(path)
                ? JsonSerializer.Deserialize<ExportPosition>(SmallFile.Read(path, SmallFile.Bytes), JsonSerializerOptions.Strict)
                    ?? throw new JsonException()
                : null;
        }
        catch (JsonException)
        {
            throw new UsageException($"{path} is damaged, or of another release. Delete it, and the export starts from the beginning");
        }
    }
}
