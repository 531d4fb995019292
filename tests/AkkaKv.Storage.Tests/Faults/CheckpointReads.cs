using AkkaKv.Storage.Backup;

namespace AkkaKv.Storage.Tests.Faults;

internal static class CheckpointReads
{
    /// <returns>Null when there is no such file.</returns>
    public static byte[]? Read(this StoreCheckpoint checkpoint, string name, long offset, int bytesMax)
    {
        var bytes = new byte[Math.Min(bytesMax, checkpoint.Files().FirstOrDefault(file => file.Name == name).Bytes)];
        return checkpoint.Read(name, offset, bytes) is { } count ? bytes[..count] : null;
    }
}
