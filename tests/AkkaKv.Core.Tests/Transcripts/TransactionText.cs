using System.Text;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transcripts;

/// <summary>Renders the steps of transactions, without the ordered writes that carry them out.</summary>
internal sealed class TransactionText
{
    private readonly Dictionary<ulong, OrderRequest> _steps = [];

    /// <returns>Null for any other message.</returns>
    public string? Of(Message message) => message switch
    {
        TransactionRequest { IsFirst: true, Attempt.Program: { } program } => Text(program.Body),
        TransactionResponse { Result: { } result } => Text(result),
        ProgramRequest program => $"run \"{Text(program.Body)}\"",
        ConsentRequest consent => $"the reply is {Text(consent.Result)} if number {consent.Decision.Sequence} of my record commits",
        ConsentResponse { IsGiven: true } => "I consent",
        ProgramResponse done => $"{done.State}: {Text(done.Result)}",
        IntentAbandoned intent => $"{intent.Key} has an intent, and no hold",
        StepsRequest { Steps: [var step] } => Of(step),
        StepsResponse { Results: [var one] } => Of(new OrderResponse(default, one.Ticket, one.Result, default)),
        OrderRequest { Operation: TransactionOperation step } request => $"{step.Verb} {NameOf(_steps[request.Ticket] = request)}",
        OrderResponse { Result.ValueOrDefault: { } result } done when _steps.Remove(done.Ticket, out OrderRequest? request) =>
            $"{NameOf(request)} {OutcomeOf((TransactionOperation)request.Operation, TransactionCodec.DecodeReply(result.Reply)!)}",
        _ => null,
    };

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.ASCII.GetString(bytes.Span);

    private static string NameOf(OrderRequest request) => request.Key.IsDecision ? "the record" : $"{request.Key}";

    private static string OutcomeOf(TransactionOperation step, TransactionReply reply) => step.Verb switch
    {
        TransactionVerb.Hold => "is held",
        TransactionVerb.Fence when reply.Version == 0 => "has no intent",
        TransactionVerb.Prepare or TransactionVerb.Fence => "has the intent",
        TransactionVerb.Apply => "has the new value",
        _ when step.IsOnRecord => DecisionRecord.Decode(reply.Results[0].Reply) switch
        {
            { Staged: not null } => "says: staged",
            { IsCommitted: true } => "says: committed",
            _ => "says: aborted",
        },
        _ => "is done",
    };
}
