using System.Text;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transcripts;

/// <summary>Renders requests on the logs: what clients and origins ask, and what the members send and store.</summary>
internal static class LogText
{
    /// <returns>Null for any other message.</returns>
    public static string? Of(Message message) => message switch
    {
        GatewayOperationRequest request => TextOf(request.Operation),
        GatewayOperationResponse done => OrderWorld.TextOf(done.Result),
        GatewayStrongRequest { Request.Steps: [var step] } => $"{step.Kind} {Text(step.Key)} = \"{Text(step.Value)}\"",
        RegisterResponse done => $"done, as version {done.Result.Value.Steps[0].Version}",
        TransactionRequest request => $"{request.Action}: {string.Join("; ", request.Steps.Select(step => TextOf(step.Command)))}",
        TransactionResponse done => done.Error?.Slug ?? "committed",
        LeaderRequests requests => string.Join(", ", requests.Requests.Select(one => TextOf(one.Task))),
        LeaderResponses responses => string.Join(", ", responses.Responses.Select(one => one.Outcome)),
        RaftEnvelopes envelopes => string.Join(", ", envelopes.Envelopes.Select(one => TextOf(one.Message))),
        StoreWriteRequest { Space: StoreSpace.Objects } write => $"apply {NameOf(write.Key)}",
        _ => null,
    };

    private static string TextOf(LeaderTask task) => task switch
    {
        HoldTask hold => $"hold and run {TextOf(hold.Steps)}",
        CommitTask { Participants: [] } => "commit",
        CommitTask => "prepare",
        StepsTask steps => $"run {TextOf(steps.Steps)}",
        RegisterTask register => $"run the request on {register.Key}",
        DecideTask decide => decide.Commits ? "it has committed" : "it has aborted",
        ForgetTask => "forget it",
        InquireTask => "have you prepared?",
        LocateTask => "who leads?",
        _ => task.GetType().Name,
    };

    private static string TextOf(RaftMessage message) => message switch
    {
        AppendRequest append => $"append {string.Join(", ", append.Entries.Select(TextOf))}",
        AppendResponse done => $"synced {done.Synced}",
        Heartbeat heartbeat => $"commit {heartbeat.Commit}",
        _ => message.GetType().Name,
    };

    private static string TextOf(LogEntry entry) => $"{entry.Id.Term}.{entry.Id.Index} with "
        + string.Join(" and ", EntryBody.Decode(entry.Body)?.Writes.Select(write => NameOf(write.Key)) ?? ["nothing"]);

    private static string TextOf(LogStep[] steps) => string.Join("; ", steps.Select(step => TextOf(step.Operation)));

    private static string TextOf(OrderedOperation? operation) =>
        string.Join(' ', (operation as CommandOperation)?.Parts.Select(Encoding.UTF8.GetString) ?? []);

    private static string NameOf(StoreKey key) => key.Bucket is "db0" or Registers.RegisterWorld.Bucket ? $"{key}" : "its slot";

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);
}
