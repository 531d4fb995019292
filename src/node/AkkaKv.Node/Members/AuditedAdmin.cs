using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Serving;

namespace AkkaKv.Node.Members;

/// <summary>Audits the changes of the members that a node makes without a user's request. One call at a time.</summary>
/// <param name="cause">The <see cref="AuditEvent.Action"/> of the events.</param>
internal sealed class AuditedAdmin(IAkkaKvNode api, string cause) : IClusterAdmin
{
    // The changes that have failed since the last success.
    private readonly HashSet<string> _failed = new(StringComparer.Ordinal);

    public ClusterFacts? Facts => api.Facts;

    public ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default) =>
        api.StatusAsync(cancellationToken);

    public ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default) => api.PlanAsync(cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default) =>
        AuditAsync(ChangeAuditText.Stage(change), api.StageAsync(change, cancellationToken));

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default) =>
        AuditAsync(ChangeAuditText.Unstage(node), api.UnstageAsync(node, cancellationToken));

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default) =>
        AuditAsync(ChangeAuditText.Commit(epoch), api.CommitAsync(epoch, cancellationToken));

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(
        IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default) =>
        AuditAsync(ChangeAuditText.Abort(dead ?? []), api.AbortAsync(dead, cancellationToken));

    public ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(WithoutMajority? choice, CancellationToken cancellationToken) =>
        AuditAsync(ChangeAuditText.Rule(choice), api.SetWithoutMajorityAsync(choice, cancellationToken));

    // A failed or cancelled change may still take effect, so it is audited too. Its retries are not, because they come every second.
    private async ValueTask<KvResult<ChangeReceipt>> AuditAsync(string change, ValueTask<KvResult<ChangeReceipt>> call)
    {
        bool isDone = false;
        try
        {
            KvResult<ChangeReceipt> result = await call;
            isDone = result.IsSuccess;
            return result;
        }
        finally
        {
            string detail = $"{change}; {(isDone ? "done" : "not confirmed")}";
            if (isDone)
                _failed.Clear();
            if (isDone || _failed.Add(change))
                api.Access?.Audit(new AuditEvent(new RequestSource("node", null), User: null, cause, detail) { IsAdministrative = true });
        }
    }
}
