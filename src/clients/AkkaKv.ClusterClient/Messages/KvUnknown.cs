using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>
/// A message of a newer release: its kind is unknown, or it requires a newer version. A receiver answers a request with
/// <see cref="ToFailure"/>, so that the sender does not wait in vain. It can be sent on: its bytes stay as they are.
/// </summary>
/// <param name="Manifest">The kind, as the serializer names it.</param>
/// <param name="Version">The version that the message requires.</param>
/// <param name="Bytes">The message as it arrived.</param>
internal sealed record KvUnknown(string Manifest, int Version, ReadOnlyMemory<byte> Bytes) : IKvMessage
{
    /// <summary>The newest version that this release reads and writes.</summary>
    public const int NewestVersion = 1;

    /// <summary>True when the sender expects a response.</summary>
    public bool IsRequest => !Manifest.EndsWith(ResponseSuffix);

    /// <summary>The response to an unknown request.</summary>
    public KvFailure ToFailure() => new(
        new KvError(
            KvErrorCode.NotReady,
            $"This node does not know the request {Manifest} in version {Version}; it reads versions up to {NewestVersion}. "
            + "Nothing was done. Upgrade the node, or use the client of its release."),
        Manifest,
        NewestVersion);

    /// <summary>The manifests of responses end with it, also in releases to come.</summary>
    internal const char ResponseSuffix = 'r';
}
