namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>Damages files as a disk may. A running process reads the same pages.</summary>
internal static class FileDamage
{
    /// <summary>Changes one bit.</summary>
    public static void Flip(string path, long offset)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var one = new byte[1];
        RandomAccess.Read(file, one, offset);
        one[0] ^= 1;
        RandomAccess.Write(file, one, offset);
    }
}
