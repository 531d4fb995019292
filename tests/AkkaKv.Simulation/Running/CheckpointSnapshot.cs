using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Disk;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Running;

/// <summary>The files of a checkpoint in memory, so that they outlive their node.</summary>
internal sealed class CheckpointSnapshot
{
    // Without the zeros at the end of the last segment.
    private readonly byte[][] _contents;

    public CheckpointSnapshot(NodeId node, StoreCheckpoint checkpoint)
    {
        Node = node.ToString();
        Files = [.. checkpoint.Files()];
        _contents = [.. Files.Select(file => ContentOf(file.Name, new byte[file.Bytes]))];

        byte[] ContentOf(string name, byte[] buffer) => buffer[..checkpoint.Read(name, 0, buffer)!.Value];
    }

    public string Node { get; }

    public IReadOnlyList<(string Name, long Bytes, string? Tag)> Files { get; }

    /// <returns>No bytes when only zeros follow.</returns>
    public byte[] Read(int index, int offset, int bytesMax) =>
        _contents[index][offset..Math.Min(offset + bytesMax, _contents[index].Length)];

    /// <summary>Whether these are exactly the bytes of a file.</summary>
    public bool Matches(int index, ReadOnlySpan<byte> copy) => copy.Length == Files[index].Bytes
        && copy.StartsWith(_contents[index]) && !copy[_contents[index].Length..].ContainsAnyExcept((byte)0);

    public SimDisk ToDisk(RandomSource random)
    {
        var disk = new SimDisk("/backup", random);
        foreach ((int index, var file) in Files.Index())
        {
            var content = new byte[file.Bytes];
            _contents[index].CopyTo(content, 0);
            disk.Create(file.Name).WriteAt(0, content);
        }

        return disk;
    }
}
