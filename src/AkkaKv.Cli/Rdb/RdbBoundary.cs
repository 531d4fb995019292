using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Rdb;

/// <summary>What follows the end of a snapshot: padding, and then another snapshot, other bytes or nothing.</summary>
/// <param name="Header">That of the next snapshot; null without one.</param>
/// <param name="OtherBytes">The rest of the input, which is no snapshot.</param>
internal sealed record RdbBoundary(long PaddingBytes, byte[]? Header, long OtherBytes)
{
    // A master ends a snapshot for a replica with so many hexadecimal digits, and "redis-cli --rdb -" passes them on.
    private const int MarkBytes = 40;

    /// <exception cref="UsageException">Commands follow.</exception>
    public static RdbBoundary Read(Stream stream)
    {
        (int next, long skipped) = (stream.ReadByte(), 0);
        if (next is '*' or '#')
            throw new UsageException($"this is an append-only file, whose commands an import cannot run. {AppendOnlyFiles.Remedy}");
        for (; skipped < MarkBytes && char.IsAsciiHexDigitLower((char)next); skipped++)
            next = stream.ReadByte();
        if (skipped is not (0 or MarkBytes))
            return new(PaddingBytes: 0, Header: null, skipped + (next < 0 ? 0 : 1) + SkipRest(stream));
        for (; next is 0 or ' ' or '\r' or '\n'; skipped++)
            next = stream.ReadByte();
        if (next < 0)
            return new(skipped, Header: null, OtherBytes: 0);
        byte[] header = [(byte)next, .. new byte[RdbFile.HeaderBytes - 1]];
        int read = 1 + stream.ReadAtLeast(header.AsSpan(1), header.Length - 1, throwOnEndOfStream: false);
        return read == header.Length && RdbFile.Begins(header)
            ? new(skipped, header, OtherBytes: 0)
            : new(skipped, Header: null, read + SkipRest(stream));
    }

    private static long SkipRest(Stream stream)
    {
        (byte[] buffer, long count) = (new byte[16 << 10], 0);
        while (stream.Read(buffer) is > 0 and var read)
            count += read;
        return count;
    }
}
