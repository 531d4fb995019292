using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>
/// Shows the progress of a change of the members on standard error until it is done: on a terminal one line that is
/// updated, elsewhere a line every few seconds.
/// </summary>
internal sealed class ChangeProgress(Terminal terminal)
{
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(500);

    private readonly MemberProgress _display = new(terminal);

    /// <param name="begunEpoch">The epoch in which the change began. A node with an older one must not end the wait.</param>
    /// <param name="ask">Requests the status from any node of the cluster.</param>
    public async Task<int> FollowAsync(
        long begunEpoch, Func<CancellationToken, ValueTask<KvResult<ClusterStatus>>> ask, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                ClusterStatus? info = await AskAsync(ask, cancellation);
                if (info is { Phase: TopologyPhase.Settled } && info.Epoch >= begunEpoch)
                {
                    _display.End();
                    terminal.OutText.WriteLine($"The change is done: {Shown.Count(info.Members.Count)} members, epoch {info.Epoch}.");
                    return ExitCode.Ok;
                }

                if (info is not null && info.Phase != TopologyPhase.Settled)
                    Show(Line(info));
                await Task.Delay(PollPause, terminal.Time, cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            _display.End();
            return terminal.Fail(ExitCode.Interrupted, "stopped waiting. The change continues in the cluster: see 'akkakv cluster status'");
        }
    }

    /// <summary>The progress of the change, in one line.</summary>
    public static string Line(ClusterStatus info)
    {
        int done = info.Progress.Sum(member => member.PartitionsDone);
        int all = info.Progress.Sum(member => member.Partitions);
        long rate = info.Progress.Sum(member => member.BytesPerSecond);
        string text = $"{EnumText.Of(info.Phase)}{(info.TakenBack ? " (reverting)" : "")}";

        // Before the first report, zeros would say that nothing has to move.
        if (all > 0)
        {
            text += $": {Shown.Count(done)} of {Shown.Count(all)} partitions, "
                + $"{Shown.Count(info.Progress.Sum(member => member.BytesMoved))} bytes moved, {Shown.Count(rate)} bytes/s";
        }

        if (TimeLeft(info) is { } left)
            text += $", about {Shown.Clock(left)} left";
        string waiting = string.Join(
            "; ", info.Progress
                .Where(member => member.Waiting.Length > 0)
                .Select(member => $"{member.Node}: {member.Waiting}")
                .Prepend(info.Waiting)
                .Where(why => why.Length > 0));
        return waiting.Length > 0 ? $"{text}; waits: {waiting}" : text;
    }

    // Estimates the time of the slowest member from its bytes for each finished partition; null before the first one is finished.
    private static TimeSpan? TimeLeft(ClusterStatus info)
    {
        var left = info.Progress
            .Where(member => member is { PartitionsDone: > 0, BytesPerSecond: > 0 } && member.PartitionsDone < member.Partitions)
            .Select(
                member =>
                    (double)member.BytesMoved / member.PartitionsDone * (member.Partitions - member.PartitionsDone) / member.BytesPerSecond)
            .ToList();
        return left.Count > 0 ? TimeSpan.FromSeconds(Math.Min(left.Max(), TimeSpan.FromDays(365).TotalSeconds)) : null;
    }

    // The change continues even while no node responds.
    private async Task<ClusterStatus?> AskAsync(
        Func<CancellationToken, ValueTask<KvResult<ClusterStatus>>> ask, CancellationToken cancellation)
    {
        KvResult<ClusterStatus> result = await ask(cancellation);
        if (result.Error is { IsAccessDenied: true } denied)
        {
            _display.End();
            throw new AkkaKvException(denied with { Detail = $"{denied.Detail} The change continues in the cluster." });
        }

        if (result.Error is { } error)
            Show($"no node reports the progress: {error.Detail}");
        return result.ValueOrDefault;
    }

    private void Show(string line) => _display.Show([(Node: "", line, IsOver: false)]);
}
