using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a client's transaction, from its first request to its last response.</summary>
internal sealed class GroupMember(TransactionAttempt attempt)
{
    public TransactionAttempt Attempt => attempt;

    /// <summary>Each write of a strong key needs a version of its own, and the commands of Redis in one intent share theirs.</summary>
    public bool JoinsOthers { get; } =
        attempt.MayShare && (attempt.ReportsVersions || !attempt.Keys.Any(static key => StrongNames.IsStrong(key.Bucket)));

    /// <summary>The request that has no response yet; null while the client works.</summary>
    public TransactionRequest? Request { get; set; }

    public TimeSpan ArrivedAt { get; init; }

    /// <summary>Null before its turn.</summary>
    public CommitGroup? Group { get; set; }

    /// <summary>The error for its next request, if its group has ended while the client worked.</summary>
    public KvError? Failure { get; set; }

    /// <summary>What its client gets if the commit that it has asked for succeeds.</summary>
    public ReadOnlyMemory<byte> ResultIn(TransactionCoordinator coordinator)
    {
        if (!attempt.ReportsVersions)
            return Request!.Result;
        var output = new ByteWriter(Request!.Result.Length + (sizeof(ulong) * attempt.Keys.Count));
        output.Bytes(Request.Result.Span);
        foreach (EntryKey key in attempt.Keys)
            output.UInt64(coordinator.VersionOf(key));
        return output.Written;
    }

    public void Respond(IActorContext context, TransactionResponse response)
    {
        if (Request is { } request)
            context.Send(request.ReplyTo, response);
        Request = null;
    }
}
