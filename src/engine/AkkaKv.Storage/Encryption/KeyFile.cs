using System.Text;
using AkkaKv.Api.Spelling;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Encryption;

/// <summary>A text file with one key in base64 on each line. The first is the current one. A comment begins with '#'.</summary>
public sealed class KeyFile(string path)
{
    /// <summary>Enough for an archive of daily keys over ten years. Their ids fit a manifest.</summary>
    private const int KeysMax = 4096;

    private static readonly string[] LineEnds = ["\r\n", "\n", "\r"];

    private (string Text, KeyRing Keys)? _last;

    /// <summary>The keys of several files; null for no file.</summary>
    /// <exception cref="IOException">A name is empty, or a file cannot be read.</exception>
    public static KeyRing? ReadAll(IReadOnlyList<string> paths)
    {
        if (paths.Contains(""))
            throw new EncryptionKeyException("the name of a key file must not be empty");
        return paths.Count == 0 ? null : new(string.Join(" with ", paths), paths.SelectMany(static one => new KeyFile(one).Read().All));
    }

    /// <exception cref="EncryptionKeyException">The file is missing, unreadable or malformed.</exception>
    public KeyRing Read()
    {
        string text = ReadText();
        if (_last is { } last && last.Text == text)
            return last.Keys;
        KeyRing keys = Parse(text);
        TrySync();
        _last = (text, keys);
        return keys;
    }

    /// <summary>Replaces the file atomically and durably by one with mode 0600.</summary>
    /// <exception cref="IOException">The file cannot be written, or there are too many keys.</exception>
    public void Write(IEnumerable<EncryptionKey> keys)
    {
        IEnumerable<string> lines = RingOf([.. keys]).All.Select(static key => $"{key.ExportSecret()} # {key}\n");
        string text = "# Encryption keys of AkkaKv; the first is the current one. Without them the data is lost.\n" + string.Concat(lines);
        string target = Target();
        var disk = new LocalDisk(Path.GetDirectoryName(target)!);
        // The directory is the user's, so a file with any fixed name may hold other keys.
        string unfinished = $"{target}.{Guid.NewGuid():N}{WholeFile.UnfinishedExtension}";
        try
        {
            WholeFile.Replace(disk, Path.GetFileName(target), Encoding.ASCII.GetBytes(text), Path.GetFileName(unfinished));
        }
        catch (IOException) when (File.Exists(unfinished))
        {
            File.Delete(unfinished);
            throw;
        }
    }

    /// <summary>Keeps other commands from changing the file: a lost update could drop a key that a node has begun to use.</summary>
    /// <exception cref="IOException">Another command has the lock, or the directory is not writable.</exception>
    public IDisposable Lock() =>
        File.OpenHandle(Target() + ".lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None, FileOptions.DeleteOnClose);

    private string Target()
    {
        var file = new FileInfo(path);
        return file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
    }

    private string ReadText()
    {
        try
        {
            using FileStream file = PrivateFiles.Open(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

            // As in a PEM file, comments may have any encoding. Other bytes never become data, because a key with one is not base64.
            if (file.CanSeek && file.Length <= SmallFile.BytesMax)
                return SmallFile.Pem(file);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new EncryptionKeyException($"The key file {path} cannot be read: {failure.Message} Check its path and its owner.");
        }

        throw Malformed("it must be a regular file of at most 1 MiB");
    }

    private KeyRing Parse(string text)
    {
        var keys = new List<EncryptionKey>();
        Span<byte> secret = stackalloc byte[EncryptionKey.Bytes];
        foreach ((int index, string line) in text.Split(LineEnds, StringSplitOptions.None).Index())
        {
            string encoded = line.Split('#')[0].Trim();
            if (encoded.Length == 0)
                continue;
            if (!Convert.TryFromBase64String(encoded, secret, out int bytes) || bytes != secret.Length)
                throw Malformed($"line {index + 1} must be {secret.Length} bytes in base64");
            keys.Add(new EncryptionKey(secret));
        }

        return RingOf(keys);
    }

    private KeyRing RingOf(List<EncryptionKey> keys) =>
        keys.Count is > 0 and <= KeysMax ? new KeyRing(path, keys) : throw Malformed($"it must have 1 to {KeysMax} keys");

    private EncryptionKeyException Malformed(string rule) => new($"The key file {path} cannot be used: {rule}. Correct the file.");

    // An editor or scp does not sync. A power failure must not lose a key with which acknowledged writes are encrypted.
    private void TrySync()
    {
        try
        {
            string target = Target();
            using (var file = new LocalFile(target, SystemCalls.Current.OpenToRead(target)))
                file.Sync();
            SystemCalls.Current.SyncDirectory(Path.GetDirectoryName(target)!);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            // Secrets are often on a read-only file system, which has nothing to sync.
        }
    }
}
