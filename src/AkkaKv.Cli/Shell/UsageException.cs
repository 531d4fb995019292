namespace AkkaKv.Cli.Shell;

/// <summary>The command line is invalid, or a file that it names cannot be used. The message says what to do.</summary>
internal sealed class UsageException(string message) : Exception(message)
{
    /// <summary>Reports the arguments that a library refuses as errors of the command line.</summary>
    public static T Guard<T>(Func<T> make)
    {
        try
        {
            return make();
        }
        catch (ArgumentException invalid)
        {
            throw new UsageException(invalid.Message);
        }
    }
}
