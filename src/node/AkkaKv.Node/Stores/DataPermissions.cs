using AkkaKv.Node.Events;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Node.Stores;

/// <summary>Keeps other users of the machine away from a node's data.</summary>
internal static class DataPermissions
{
    private static readonly string[] KnownNames = [.. DataFiles.Kinds.Select(static kind => kind.Pattern), "lost+found"];

    /// <summary>Creates a data directory that only its owner can use, unless it exists.</summary>
    public static void CreateDirectory(string directory) => PrivateFiles.CreateDirectory(directory);

    /// <summary>Restricts the directory of an open store, and so the files of earlier releases in it; or warns.</summary>
    internal static void Restrict(string directory, string? keyFile, Action<NodeEvent> log)
    {
        if (keyFile is not null && PrivateFiles.IsShared(keyFile))
            Log(NodeEventLevel.Warning, $"Other users have access to the key file. Run 'chmod 600 {keyFile}'.");
        if (!PrivateFiles.IsShared(directory))
            return;
        if (PrivateFiles.TryRestrict(directory, KnownNames))
            Log(NodeEventLevel.Information, $"Other users had access to the data directory {directory}. Now only its owner has.");
        else
            Log(NodeEventLevel.Warning, $"Other users have access to {directory}. Give the node a directory of its own, with mode 0700.");

        void Log(NodeEventLevel level, string text) => log(new NodeEvent(NodeEventId.FilePermissions, level, text));
    }
}
