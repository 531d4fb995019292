using System.Globalization;
using AkkaKv.Api;

namespace AkkaKv.Cli.Output;

/// <summary>
/// The estimated bytes that a plan moves. It assumes that a member's live bytes are spread evenly over its
/// replicas.
/// </summary>
/// <param name="Moves">Bytes of each move, in the plan's order; null when no node that holds them reported the number.</param>
/// <param name="Unknown">Members that did not report their bytes.</param>
internal sealed record PlanEstimate(IReadOnlyList<long?> Moves, IReadOnlyList<string> Unknown)
{
    /// <summary>The assumed rate at which a node receives data, for the estimate of the time; the printed plan names it.</summary>
    public const long BytesPerSecond = 20 << 20;

    public long Bytes => Moves.Sum(bytes => bytes ?? 0);

    public static PlanEstimate Of(ChangePlanInfo plan, IReadOnlyList<NodeAnswer> answers)
    {
        var perReplica = new Dictionary<string, double>(StringComparer.Ordinal);
        foreach (LoadInfo load in plan.Before)
        {
            string? text = answers.FirstOrDefault(answer => answer.Member.Name == load.Node)?.Health?.Store.GetValueOrDefault("liveBytes");
            if (load.Replicas > 0 && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long bytes))
                perReplica[load.Node] = (double)bytes / load.Replicas;
        }

        // For a source that is dead or does not respond, the average of the others is the best guess.
        double? usual = perReplica.Count > 0 ? perReplica.Values.Average() : null;
        return new PlanEstimate(
            [
                .. plan.Moves.Select(
                    move => (perReplica.TryGetValue(move.From, out double known) ? known : usual) is { } each
                        ? (long?)(each * move.Partitions)
                        : null),
            ],
            [.. plan.Before.Where(load => load.Replicas > 0 && !perReplica.ContainsKey(load.Node)).Select(load => load.Node)]);
    }

    /// <summary>The time of the node that receives most.</summary>
    public TimeSpan TimeFor(ChangePlanInfo plan) => TimeSpan.FromSeconds(plan.Moves
        .Select((move, at) => (move.To, Bytes: Moves[at] ?? 0))
        .GroupBy(move => move.To, StringComparer.Ordinal)
        .Select(group => (double)group.Sum(move => move.Bytes) / BytesPerSecond)
        .DefaultIfEmpty(0)
        .Max());

    public object Json() => new { bytes = Bytes, moves = Moves, unknown = Unknown, bytesPerSecondAssumed = BytesPerSecond };
}
