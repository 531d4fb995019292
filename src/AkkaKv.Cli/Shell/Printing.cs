namespace AkkaKv.Cli.Shell;

/// <summary>Writes text without a cancellation, because an interrupted command must still say what it did and how to continue.</summary>
internal static class Printing
{
    extension(TextWriter writer)
    {
        public Task PrintAsync(string? text) => writer.WriteAsync(text);

        public Task PrintLineAsync(string? text) => writer.WriteLineAsync(text);
    }
}
