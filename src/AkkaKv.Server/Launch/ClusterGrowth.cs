using System.Net.Http.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.AspNetCore;

namespace AkkaKv.Server.Launch;

/// <summary>Grows a local cluster as an operator would: waits for the joins, stages N, commits, and follows the change.</summary>
/// <param name="replicas">The N that the cluster must have at least.</param>
/// <param name="startJoiners">Starts the processes of the new nodes, which stage their own joins.</param>
internal sealed class ClusterGrowth(HttpClient http, IReadOnlyList<PlannedNode> plan, int replicas, Action startJoiners)
{
    private readonly Uri _member = plan.First(static node => !node.Joins).Url;
    private readonly string[] _joiners = [.. plan.Where(static node => node.Joins).Select(static node => node.Name)];
    private bool _hasStarted;

    /// <summary>The change is committed. It takes as long as its data needs.</summary>
    public bool IsMoving { get; private set; }

    /// <summary>Takes the next step that the status calls for, so a step may fail or be repeated.</summary>
    /// <returns>What the growth waits for; null when it is done.</returns>
    public async Task<string?> ContinueAsync(CancellationToken cancellation)
    {
        if (await new JoinClient(http).ChangesOfAsync(_member, cancellation) is not { } status)
            return $"{_member} has not reported its members. With logins, nodes need --certs to join.";
        if (!_hasStarted)
            startJoiners();
        (_hasStarted, IsMoving) = (true, status.Next is not null);
        if (IsMoving)
            return $"The data is moving. {status.Waiting}";

        string[] outside = [.. _joiners.Where(name => status.Members.All(member => member.Name != name))];
        return outside.Length == 0 ? null : await CommitAsync(status, outside, cancellation);
    }

    private async Task<string> CommitAsync(ClusterStatus status, string[] outside, CancellationToken cancellation)
    {
        if (status.Staged.Any(change => change.Kind != ChangeKind.Replicas && !outside.Contains(change.Node)))
            return "Other changes are staged too. Review them with 'akkakv cluster plan', and commit or unstage them.";
        if (outside.FirstOrDefault(name => status.Staged.All(change => change.Node != name)) is { } silent)
            return $"{silent} has not requested to join. If it has left the cluster before, move its directory away.";
        var change = new ChangeOrder { Kind = EnumText.Of(ChangeKind.Replicas), N = replicas };
        return status.N < replicas && status.Staged.All(static staged => staged.Kind != ChangeKind.Replicas)
            ? await PostAsync("/cluster/changes", change, PlainJson.Bodies.ChangeOrder, cancellation)
            : await PostAsync("/cluster/commit", new CommitOrder { Epoch = status.Epoch }, PlainJson.Bodies.CommitOrder, cancellation);
    }

    private async Task<string> PostAsync<T>(string path, T order, JsonTypeInfo<T> type, CancellationToken cancellation)
    {
        try
        {
            using HttpResponseMessage answer = await http.PostAsJsonAsync(new Uri(_member, path), order, type, cancellation);
            return answer.IsSuccessStatusCode ? "The change is starting." : await answer.Content.ReadAsStringAsync(cancellation);
        }
        catch (Exception failure) when (JoinClient.IsOfTheNetwork(failure, cancellation))
        {
            return failure.Message;
        }
    }
}
