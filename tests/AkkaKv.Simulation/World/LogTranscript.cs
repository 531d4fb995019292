using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;

namespace AkkaKv.Simulation.World;

/// <summary>The messages of replicated logs as text. Any other message is the name of its type.</summary>
internal static class LogTranscript
{
    public static string Of(Message message) => message switch
    {
        RaftEnvelopes batch => $"from {batch.From}: {Join(batch.Envelopes, static one => $"{Of(one.Log)} {Of(one.Message)}")}",
        LeaderRequests batch => $"from {batch.ReplyTo.Node}: {Join(batch.Requests, Of)}",
        LeaderResponses batch => Join(batch.Responses, static one =>
            $"request {one.Number} is {one.Outcome} in term {one.Term} {one.Leader}{one.Error?.Detail}".TrimEnd()),
        LeaderChanged changed => $"{Of(changed.Log)} has the leader '{changed.Leader}' in term {changed.Term}",
        ClientWoken woken => $"{Of(woken.Log)} wakes {woken.Transaction:x}",
        _ => message.GetType().Name,
    };

    private static string Of(LogName log) => $"log {log.Epoch}/{log.FirstPartition:x4}";

    private static string Of(RaftMessage message) => message is AppendRequest append
        ? $"append {append.Entries.Length} after {append.Previous} in term {append.Term}, round {append.Round}, commit {append.Commit}"
        : message.ToString();

    private static string Of(LeaderRequest request) =>
        $"request {request.Id.Number}{(request.First is null ? "" : " again")} for {Of(request.Log)} in term {request.Term}: "
        + request.Task switch
        {
            CommitTask commit => $"commit {commit.Transaction.Number:x} in {commit.Participants.Length} groups {Of(commit.Steps)}",
            HoldTask hold => $"hold {hold.Transaction.Number:x} {Of(hold.Steps)}",
            BlockTask block => $"block {block.Transaction.Number:x} {Of(block.Steps)}",
            StepsTask steps => $"{steps.GetType().Name} {Of(steps.Steps)}",
            ProgramTask program => $"program on {program.Key}",
            var other => other.ToString(),
        };

    private static string Of(LogStep[] steps) => $"[{Join(steps, static step => $"{step.Key}")}]";

    private static string Join<T>(T[] items, Func<T, string> textOf) => string.Join("; ", items.Select(textOf));
}
