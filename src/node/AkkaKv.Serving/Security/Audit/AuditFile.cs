using System.Text;
using System.Threading.Channels;

namespace AkkaKv.Security.Audit;

/// <summary>A file of lines that only its owner can read. When it is full, it replaces the file with the suffix <c>.1</c>.</summary>
internal sealed class AuditFile(string path, long bytesMax)
{
    public const int QueuedMax = 2048;

    private readonly Channel<string> _queue = Channel.CreateBounded<string>(QueuedMax);
    private readonly StringBuilder _unwritten = new();

    /// <summary>Queues a line, on any thread. False when the queue is full.</summary>
    public bool TryAdd(string line) => _queue.Writer.TryWrite(line);

    /// <summary>Writes and syncs the queued lines. After a failure the next call writes the same ones. One caller at a time.</summary>
    /// <returns>Null, or a warning for the operator.</returns>
    public string? Flush()
    {
        for (int left = _unwritten.Length == 0 ? QueuedMax : 0; left > 0 && _queue.Reader.TryRead(out string? line); left--)
            _unwritten.Append(line).Append('\n');
        try
        {
            if (_unwritten.Length > 0)
                Append(Encoding.UTF8.GetBytes(_unwritten.ToString()));
            _unwritten.Clear();
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"The node cannot write {path}, so audit events may be only in its log. Check the disk. {failure.Message}";
        }
    }

    private void Append(byte[] lines)
    {
        if (new FileInfo(path) is { Exists: true } present && present.Length + lines.Length > bytesMax)
            present.MoveTo(path + ".1", overwrite: true);
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.Read, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var file = new FileStream(path, options);
        long length = file.CanSeek ? file.Length : 0;
        if (length == 0)
            FileSync.SyncName(path);
        try
        {
            file.Write(lines);
            FileSync.SyncData(file);
        }
        catch (IOException) when (file.CanSeek && file.Length > length)
        {
            // The next call writes these lines again. Their copies must not fill the file and push out older events.
            file.SetLength(length);
            throw;
        }
    }
}
