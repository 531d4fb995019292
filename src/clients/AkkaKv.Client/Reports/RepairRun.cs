using AkkaKv.Api;

namespace AkkaKv.Client.Reports;

/// <summary>The progress of one node's repair.</summary>
internal sealed class RepairRun(string node)
{
    /// <summary>The node counts as lost after this many missing responses in a row; the caller sets their timeout.</summary>
    private const int SilenceMax = 10;

    private int _silence;

    public string Node => node;

    /// <summary>The URL of the node; null when it is unknown, and for a node in this process.</summary>
    public Uri? Endpoint { get; init; }

    public RepairInfo? Repair { get; private set; }

    public bool Joined { get; private set; }

    /// <summary>Why the caller stopped waiting for it before the end; null otherwise.</summary>
    public string? Failure { get; private set; }

    public bool IsDone => Repair is { FinishedAt: not null };

    public bool IsOver => IsDone || Failure is not null;

    public bool IsUnfinished => Failure is not null || Repair is { DamagedKeys: > 0 };

    public string State => Failure is not null ? "failed" : EnumText.Of(IsDone ? RepairState.Done : RepairState.Running);

    public void Begin(RepairInfo repair, bool joined) => (Repair, Joined) = (repair, joined);

    public void Fail(string why) => Failure = why;

    /// <summary>Takes the status that the node reports now.</summary>
    public void Update(RepairStatus status)
    {
        if (status.Repair is { } repair)
            (Repair, _silence) = (repair, 0);
        else if (status.State == RepairState.None)
            Failure = "it restarted and lost its repair. Run 'akkakv repair' again";
        else
            Miss("timed out waiting for its repair status");
    }

    /// <summary>Counts a missing response.</summary>
    public void Miss(string why)
    {
        if (++_silence >= SilenceMax)
            Failure = $"it does not respond ({why}). Its repair may still be running: run 'akkakv repair' again to join it";
    }

    /// <summary>The start of the repair, as one line of text.</summary>
    public string Beginning() => this switch
    {
        { Failure: { } failure } => $"{node}: not started: {failure}",
        { Joined: true } =>
            $"{node}: joined the repair that has been running since {Shown.Moment(Repair!.StartedAt)}",
        _ => $"{node}: started",
    };

    /// <summary>Its progress, and what it does or waits for, in one line.</summary>
    public string Line()
    {
        if (Failure is not null)
            return $"{node}: {Failure}";
        RepairInfo repair = Repair!;
        string tally = $"{node}: {Shown.Count(repair.PartitionsDone)} of {Shown.Count(repair.Partitions)} partitions, "
            + $"{Shown.Count(repair.DifferingKeys)} keys differed, {Shown.Count(repair.KeysMoved)} moved "
            + $"({Shown.Count(repair.BytesMoved)} bytes)";
        if (IsDone)
            return tally + "; done";
        if (repair.WaitingFor.Length > 0)
            return $"{tally}; waits: {repair.WaitingFor}";
        return tally + (repair.Exchanges.Count > 0 ? $"; compares {ExchangeText.Of(repair.Exchanges[0])}" : "");
    }
}
