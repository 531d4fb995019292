using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>
/// Refuses a file whose first bytes show another format. Otherwise each of its lines would be reported as malformed, or a few
/// lines would be loaded by accident.
/// </summary>
internal static class InputCheck
{
    /// <exception cref="UsageException">The file can't be loaded; the message says what it is and how to convert it.</exception>
    public static void Require(ReadOnlySpan<byte> beginning)
    {
        string? problem = beginning switch
        {
            [0x1F, 0x8B, ..] => "it is compressed. Pipe 'gunzip -c FILE' into this command, with - as the file",
            [(byte)'P', (byte)'K', 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
                "it is a workbook or a ZIP archive. Save it as CSV, or unpack it",
            _ => beginning[..Math.Min(4, beginning.Length)].Contains((byte)0) ? "it is not text. Save it as UTF-8" : null,
        };
        if (problem is not null)
            throw new UsageException($"the file cannot be loaded, and nothing was sent: {problem}");
    }
}
