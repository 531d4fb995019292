namespace AkkaKv.Storage.Disk;

/// <summary>The disk has no space for what should be written. Nothing that was written before is lost.</summary>
public sealed class DiskFullException(string message, Exception? cause = null) : IOException(message, cause)
{
    private const int NoSpaceLeft = 28; // ENOSPC
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);

    private static readonly int QuotaExceeded = OperatingSystem.IsMacOS() ? 69 : 122; // EDQUOT

    /// <summary>Whether an error number of the system means that the disk is full.</summary>
    internal static bool IsMeantBy(int error) => error is NoSpaceLeft or WindowsHandleDiskFull or WindowsDiskFull || error == QuotaExceeded;
}
