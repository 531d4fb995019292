using System.Text.Json;
using AkkaKv.Api.Spelling;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Access;

/// <summary>The users in the node's directory. One caller at a time.</summary>
/// <param name="path">Null keeps no file.</param>
internal sealed class AccessCopy(string? path)
{
    // The document is one value, and no setting allows a larger one.
    private const int BytesMax = 16 << 20;

    private AccessSnapshot? _saved;

    /// <summary>Null for a missing or damaged file. The node then accepts no credentials until it has read the cluster's users.</summary>
    public AccessSnapshot? Load()
    {
        try
        {
            return _saved = File.Exists(path)
                ? new AccessSnapshot(AccessDocument.Decode(SmallFile.Read(path, static file => SmallFile.Bytes(file, BytesMax))))
                : null;
        }
        catch (Exception unreadable) when (unreadable is JsonException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <returns>Null, or a warning for the operator.</returns>
    public string? Save(AccessSnapshot? known)
    {
        if (path is null || known is null || known == _saved)
            return null;
        try
        {
            PrivateFile.Write(path, known.Document.Encode());
            _saved = known;
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"The node cannot write {path}, so it would restart with older users. Check the disk. {failure.Message}";
        }
    }
}
