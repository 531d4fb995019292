namespace AkkaKv.Cli.Shell;

/// <summary>Kills a program if this process ends before it disposes the watchdog, even by a crash or SIGKILL.</summary>
internal interface IWatchdog : IDisposable
{
    /// <param name="program">Its id; null once it has exited, because the system may give the id to another process.</param>
    void Follow(int? program);
}
