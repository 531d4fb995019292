using System.Text;

namespace AkkaKv.Cli.Doctor;

/// <summary>The masked end of a text file or a pipe.</summary>
internal sealed record Attachment(string Name, bool IsCut, IReadOnlyList<string> Lines)
{
    private const int BytesMax = 1 << 20;

    public static async Task<Attachment> ReadAsync(string path, SecretMask mask, CancellationToken cancellation)
    {
        await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var buffer = new byte[3 * BytesMax];
        if (file.CanSeek)
            file.Position = Math.Max(0, file.Length - (2 * BytesMax));
        int length = 0;
        while (await file.ReadAsync(buffer.AsMemory(length), cancellation) is > 0 and var read)
        {
            length += read;
            if (length < buffer.Length)
                continue;
            buffer.AsSpan(BytesMax).CopyTo(buffer);
            length -= BytesMax;
        }

        if (buffer.AsSpan(0, length).Contains((byte)0))
            throw new IOException($"{path} is not UTF-8 text, so its secrets cannot be masked. Convert it, or leave it out");

        // More is masked than is kept, because a secret without its beginning would not be recognized.
        string text = mask.Apply(Encoding.UTF8.GetString(buffer, 0, length));
        string[] lines = text[Math.Max(0, text.Length - BytesMax)..].TrimEnd().ReplaceLineEndings("\n").Split('\n');
        return new Attachment(Path.GetFileName(path), length > BytesMax, length > BytesMax ? lines[1..] : lines);
    }
}
