namespace AkkaKv.Server.Launch;

/// <summary>Writes the last lines of a node to standard error, which may be a pipe that is not read.</summary>
internal static class ErrorOutput
{
    private static readonly TimeSpan WriteMax = TimeSpan.FromSeconds(2);

    /// <summary>Writes a line for at most two seconds, so that the node stops even if the pipe is not read.</summary>
    public static async Task TryWriteLineAsync(this TextWriter errors, string text)
    {
        // On another thread, because the console's writer blocks its caller.
        Task writing = Task.Run(() => errors.WriteLine(text));
        await writing.WaitAsync(WriteMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
