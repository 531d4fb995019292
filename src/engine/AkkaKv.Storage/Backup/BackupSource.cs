namespace AkkaKv.Storage.Backup;

/// <summary>The checkpoint of one node. The caller ensures that no name leads out of its folder.</summary>
/// <param name="Node">The name of the node's folder in a backup.</param>
/// <param name="Files">As <see cref="StoreCheckpoint.Files"/> lists them.</param>
/// <param name="PreviousFiles">The node's files in the previous backup.</param>
/// <param name="ReadAsync">Takes an index of <paramref name="Files"/> and a byte offset. Returns no bytes when only zeros follow.</param>
public sealed record BackupSource(
    string Node,
    IReadOnlyList<(string Name, long Bytes, string? Tag)> Files,
    IReadOnlyList<(string Name, long Bytes, string? Tag)> PreviousFiles,
    Func<int, long, Task<byte[]>> ReadAsync);
