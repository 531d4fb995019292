using AkkaKv.Api;

namespace AkkaKv.Server.Launch;

/// <summary>
/// Makes a node leave its cluster permanently: stages the leave, commits it if it is the only staged change, and waits
/// until the other members have the node's data.
/// </summary>
internal sealed class Leaving(IClusterAdmin admin, string node, TimeProvider clock, Action<string> say)
{
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SayPause = TimeSpan.FromSeconds(5);

    /// <summary>The time to wait for responses after the leave. The other members close their connections some seconds after it.</summary>
    private static readonly TimeSpan FarewellMax = TimeSpan.FromSeconds(30);

    private string said = "";
    private long saidAt = clock.GetTimestamp();
    private long? leftAt;

    /// <summary>Returns when the node is no longer a member, or cannot leave because it is alone.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled; the cluster continues the leave.</exception>
    public async Task LeaveAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if ((await admin.StatusAsync(cancellation)).ValueOrDefault is not { } info)
            {
                Say($"{node} waits to leave: it did not report the members of its cluster in time");
            }
            else if (info.Everyone().All(member => member.Name != node) && !IsFarewellOver(info))
            {
                Say($"{node} has left. It stops when most of the {info.Members.Count} members have confirmed the new configuration");
            }
            else if (info.Everyone().All(member => member.Name != node))
            {
                say($"{node} has left the cluster. The other members have its data.");
                return;
            }
            else if (info.Members.Count == 1 && info.Next is null)
            {
                say($"{node} is the only member and cannot leave. It stops and keeps its data.");
                return;
            }
            else
            {
                await StepAsync(info, cancellation);
            }

            await Task.Delay(Poll, clock, cancellation);
        }
    }

    // This node may have voted for its own leave. It runs until most remaining members have the new configuration. Until then they
    // count this node in their majority, and could decide nothing after it has stopped.
    private bool IsFarewellOver(ClusterStatus info)
    {
        leftAt ??= clock.GetTimestamp();
        int heard = info.Progress.Count(told => info.Members.Any(member => member.Name == told.Node)
            && ReportedEpochs.Reaches(told.Epoch, info.Epoch, known: info.Epoch, ReportedEpochs.UnconfirmedMax));
        return heard > info.Members.Count / 2 || clock.GetElapsedTime(leftAt.Value) > FarewellMax;
    }

    private async Task StepAsync(ClusterStatus info, CancellationToken cancellation)
    {
        if (info.Phase != TopologyPhase.Settled)
        {
            bool leaves = info.Next?.All(member => member.Name != node) == true;
            Say($"{node} {(leaves ? "leaves" : "waits to leave: another change is running")}; {ProgressText(info)}");
        }
        else if (info.Staged.All(change => change.Kind != ChangeKind.Leave || change.Node != node))
        {
            Tell(await admin.StageAsync(new ClusterChange(ChangeKind.Leave, node), cancellation), "to stage its leave");
        }
        else if (info.Staged.Count > 1)
        {
            Say($"{node} waits to leave: {info.Staged.Count - 1} other changes are staged. Commit them together with 'akkakv "
                + "cluster commit'");
        }
        else if ((await admin.PlanAsync(cancellation)).ValueOrDefault is { } plan)
        {
            Tell(await admin.CommitAsync(plan.Epoch, cancellation), "to commit its leave");
        }
        else
        {
            Say($"{node} waits to leave, because its leave is not in the plan: see 'akkakv cluster plan'");
        }
    }

    private static string ProgressText(ClusterStatus info)
    {
        int done = info.Progress.Sum(member => member.PartitionsDone);
        int all = info.Progress.Sum(member => member.Partitions);
        long rate = info.Progress.Sum(member => member.BytesPerSecond);
        string text = $"{EnumText.Of(info.Phase)}, {done} of {all} partitions, {rate} bytes/s";
        return info.Waiting.Length > 0 ? $"{text}; waits: {info.Waiting}" : text;
    }

    private void Tell(KvResult<ChangeReceipt> result, string what)
    {
        if (result.Error is { } error)
            Say($"{node} waits {what}: {error.Detail}");
    }

    // Repeats the same text only after a while.
    private void Say(string text)
    {
        if (text == said && clock.GetElapsedTime(saidAt) < SayPause)
            return;
        (said, saidAt) = (text, clock.GetTimestamp());
        say(text);
    }
}
