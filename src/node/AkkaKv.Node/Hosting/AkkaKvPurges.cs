using AkkaKv.Api;
using AkkaKv.Api.Security;

namespace AkkaKv.Node.Hosting;

/// <summary>Purges of the whole cluster, through a node in this process. See docs/operating/erasure.md.</summary>
public static class AkkaKvPurges
{
    /// <summary>Removes the bytes of deleted, overwritten and expired values from the files of all members now.</summary>
    /// <param name="progress">Receives the state of each member twice a second.</param>
    /// <param name="cancellationToken">Ends the wait. The members continue.</param>
    /// <exception cref="AkkaKvException">The node is not ready, or a member is not clean. The message names what remains.</exception>
    public static Task PurgeAsync(
        this IAkkaKvNode node, IProgress<PurgeStatus>? progress = null, CancellationToken cancellationToken = default)
    {
        if (node is not IPurger purger)
            throw new ArgumentException("The node must be the one that AkkaKv has registered; found a replacement or null.", nameof(node));
        node.Access?.Audit(new AuditEvent(new RequestSource("node", null), User: null, "PurgeAsync", "purge") { IsAdministrative = true });
        return PurgeRun.RequireCleanAsync(purger, progress, cancellationToken);
    }
}
