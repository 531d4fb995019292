using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Adapts the status to released .NET clients, of which the older ones refuse all of it for an unknown kind of change.</summary>
/// <remarks>
/// They send neither Accept nor User-Agent, and cannot be told from each other. The plan is never adapted, because a client could then
/// commit a change that it has not seen.
/// </remarks>
internal sealed class OlderClients
{
    // Only a client that can read a change of N can stage one.
    private volatile bool _haveStagedReplicas;

    public void OnStaging(HttpRequest request, ChangeKind kind)
    {
        if (kind == ChangeKind.Replicas)
            _haveStagedReplicas = HaveSent(request);
    }

    public ClusterStatus StatusFor(HttpRequest request, ClusterStatus status)
    {
        if (!HaveSent(request) || _haveStagedReplicas
            || status.Staged.FirstOrDefault(static change => change.Kind == ChangeKind.Replicas) is not { } replicas)
            return status;
        return status with
        {
            Staged = [.. status.Staged.Where(change => change != replicas)],
            Waiting = $"A change is staged: N becomes {replicas.N}. {status.Waiting}".TrimEnd(),
        };
    }

    private static bool HaveSent(HttpRequest request) => request.Headers.Accept.Count == 0 && request.Headers.UserAgent.Count == 0;
}
