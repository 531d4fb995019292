namespace AkkaKv.Storage.Disk;

/// <summary>Repeats a call that Windows refuses while another program, such as a virus scanner, has the file open.</summary>
internal static class HeldFiles
{
    public const int SharingViolation = unchecked((int)0x80070020);

    // Together about 15 s. A scanner reads a whole segment in less.
    private const int AttemptsMax = 200;
    private const int PauseMillisMax = 100;

    public static T Open<T>(Func<T> open) => Repeat(open, static failure => failure.HResult == SharingViolation);

    /// <summary>Renames or deletes. Windows reports a held target of a rename as denied access.</summary>
    public static void Change(Action change) => Repeat(
        () =>
        {
            change();
            return true;
        },
        static failure => failure is UnauthorizedAccessException or { HResult: SharingViolation });

    private static T Repeat<T>(Func<T> call, Func<Exception, bool> isHeld)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return call();
            }
            catch (Exception failure) when (OperatingSystem.IsWindows() && attempt < AttemptsMax && isHeld(failure))
            {
                Thread.Sleep(Math.Min(attempt, PauseMillisMax));
            }
        }
    }
}
