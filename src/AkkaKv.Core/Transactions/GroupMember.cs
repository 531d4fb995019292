using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a client's transaction, from its first request to its last response.</summary>
internal sealed class GroupMember(TransactionAttempt attempt)
{
    public TransactionAttempt Attempt => attempt;

    /// <summary>The request that has no response yet; null while the client works.</summary>
    public TransactionRequest? Request { get; set; }

    /// <summary>Null before its turn.</summary>
    public CommitGroup? Group { get; set; }

    /// <summary>The error for its next request, if its group has ended while the client worked.</summary>
    public KvError? Failure { get; set; }

    public void Respond(IActorContext context, TransactionResponse response)
    {
        if (Request is { } request)
            context.Send(request.ReplyTo, response);
        Request = null;
    }
}
