using System.Text;

namespace AkkaKv.Api.Spelling;

/// <summary>Reads a whole file of settings or credentials, or throws an <see cref="IOException"/> that names it.</summary>
internal static class SmallFile
{
    /// <summary>A bundle of all public authorities has a quarter of this.</summary>
    public const int BytesMax = 1 << 20;

    /// <summary>Other programs can replace the file while it is open.</summary>
    public static T Read<T>(string path, Func<FileStream, T> read)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return read(file);
    }

    public static byte[] Bytes(FileStream file) => Bytes(file, BytesMax);

    /// <summary>Counts the bytes, because a pipe or a device has no length and may have no end.</summary>
    public static byte[] Bytes(FileStream file, int bytesMax)
    {
        using var bytes = new MemoryStream();
        Span<byte> block = stackalloc byte[4096];
        for (int count = file.Read(block); count > 0; count = file.Read(block))
        {
            if (bytes.Length + count > bytesMax)
                throw new IOException($"{file.Name} must have at most {bytesMax} bytes; found more.");
            bytes.Write(block[..count]);
        }

        return bytes.ToArray();
    }

    public static string Text(FileStream file)
    {
        byte[] bytes = Bytes(file);
        using StreamReader reader = StrictText.ReaderOf(new MemoryStream(bytes), bytes.Length + 1);
        try
        {
            return reader.ReadToEnd();
        }
        catch (DecoderFallbackException invalid)
        {
            // The index of a last character that is cut off counts from the end.
            int at = invalid.Index < 0 ? bytes.Length + invalid.Index : invalid.Index;
            throw new IOException($"{file.Name} must be {StrictText.Required}; its byte {at} is not. Save it as UTF-8.", invalid);
        }
    }

    /// <summary>PEM blocks are ASCII, but the comments between them may have any encoding. Latin-1 replaces no byte.</summary>
    public static string Pem(FileStream file)
    {
        using var reader = new StreamReader(new MemoryStream(Bytes(file)), Encoding.Latin1, detectEncodingFromByteOrderMarks: true);
        return reader.ReadToEnd();
    }
}
