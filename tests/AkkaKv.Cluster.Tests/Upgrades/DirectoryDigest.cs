using System.Security.Cryptography;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Upgrades;

internal static class DirectoryDigest
{
    /// <summary>The name and a hash of each file of a stopped node.</summary>
    public static string[] Of(NodeProcess node) =>
    [
        .. Directory.GetFiles(node.DataDirectory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(path =>
            $"{Path.GetRelativePath(node.DataDirectory, path)} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}"),
    ];
}
