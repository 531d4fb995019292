using System.Text;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Access;

/// <summary>Reads a password or a token: from the keyboard without an echo, or as the first line of standard input.</summary>
internal static class SecretInput
{
    /// <summary>More than the 256 characters of a password have in UTF-8.</summary>
    private const int LengthMax = 2048;

    private const char EndOfInput = '\x04';
    private const char EraseLine = '\x15';

    /// <param name="subject">Follows "Enter", such as "the password of alice".</param>
    public static async Task<string> ReadAsync(Terminal terminal, string subject, CancellationToken cancellation)
    {
        // A read of standard input cannot be cancelled.
        string secret = await Task.Run(
                () => terminal.OpenKeyboard is { } open ? Prompt(terminal, open(), subject) : FirstLine(terminal.In), cancellation)
            .WaitAsync(cancellation);
        return secret.Length is > 0 and < LengthMax && StrictText.IsIntact(secret)
            ? secret
            : throw new UsageException($"{subject} is empty, too long or not UTF-8. Type it, or give it as one line of standard input");
    }

    /// <summary>On a keyboard it asks twice, because a typing error is not visible.</summary>
    public static async Task<string> ReadNewAsync(Terminal terminal, string subject, CancellationToken cancellation)
    {
        string secret = await ReadAsync(terminal, subject, cancellation);
        return terminal.OpenKeyboard is null || secret == await ReadAsync(terminal, "the same password", cancellation)
            ? secret
            : throw new UsageException("the two passwords differ, so nothing was changed. Run the command again");
    }

    private static string Prompt(Terminal terminal, Func<char> readKey, string subject)
    {
        terminal.Error.Write($"Enter {subject}: ");
        var typed = new StringBuilder();
        for (char key = readKey(); key is not ('\r' or '\n' or EndOfInput); key = readKey())
        {
            if (key == EraseLine)
                typed.Clear();
            else if (key is '\b' or '\x7f' && typed.Length > 0)
                typed.Length -= char.IsLowSurrogate(typed[^1]) ? 2 : 1;
            else if (!char.IsControl(key) && typed.Length < LengthMax)
                typed.Append(key);
        }

        terminal.Error.WriteLine();
        return typed.ToString();
    }

    private static string FirstLine(Stream input)
    {
        Span<byte> line = stackalloc byte[LengthMax];
        int length = 0;
        for (int next = input.ReadByte(); next is not (-1 or '\n') && length < LengthMax; next = input.ReadByte())
            line[length++] = (byte)next;
        return length < LengthMax && StrictText.TryDecode(line[..length], out string? text) ? text.TrimEnd('\r') : "";
    }
}
