using System.Text;
using AkkaKv.Cli.Shell;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Load;

/// <summary>
/// A text file that a load writes line by line. Each line is one write to the system, so that the file has only whole lines
/// even after a crash. The content of an earlier load is kept until the first line, or <see cref="Clear"/>.
/// </summary>
internal sealed class LineFile : IDisposable
{
    private const int ProbeBytes = 4096;

    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly FileStream _stream;
    private bool _isCleared;

    /// <summary>Opens the file and checks that it takes data, before anything is sent.</summary>
    /// <param name="option">The option that names the file, for the message.</param>
    /// <exception cref="UsageException">The file can't be written.</exception>
    public LineFile(string option, string path)
    {
        _path = path;
        IsNew = !File.Exists(path);
        try
        {
            _stream = PrivateFiles.Open(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.Read);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw Unwritable(option, failure);
        }

        try
        {
            RequireRoom();
        }
        catch (IOException failure)
        {
            Dispose();
            throw Unwritable(option, failure);
        }
    }

    /// <summary>True when there was no such file before.</summary>
    public bool IsNew { get; }

    /// <summary>Removes the content of an earlier load.</summary>
    public void Clear()
    {
        lock (_lock)
            ClearOnce();
    }

    /// <exception cref="IOException">The line was not written, and no part of it is left.</exception>
    public void Write(string line)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(line + "\n");
        lock (_lock)
        {
            ClearOnce();
            long end = _stream.CanSeek ? _stream.Position : 0;
            try
            {
                _stream.Write(bytes);
            }
            catch (IOException) when (_stream.CanSeek)
            {
                _stream.SetLength(end);
                throw;
            }
        }
    }

    /// <summary>Closes the file, and deletes it if it was created by this load and not used.</summary>
    public void Dispose()
    {
        _stream.Dispose();
        if (IsNew && !_isCleared)
            File.Delete(_path);
    }

    private UsageException Unwritable(string option, Exception failure) =>
        new($"{option} {_path} cannot be written, so nothing was sent: {failure.Message}");

    private void ClearOnce()
    {
        if (_isCleared)
            return;
        _isCleared = true;
        if (_stream.CanSeek && _stream.Length > 0)
            _stream.SetLength(0);
    }

    // Files can still be opened on a full disk. Pipes and terminals are not tested, because they would show the test bytes.
    private void RequireRoom()
    {
        if (!_stream.CanSeek)
            return;
        long end = _stream.Length;
        _stream.Position = end;
        _stream.Write(new byte[ProbeBytes]);
        if (_stream.Length > end)
            _stream.SetLength(end);
        _stream.Position = 0;
    }
}
