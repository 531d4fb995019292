using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>What each step of a transaction does to the stored value of a key. The safety of transactions rests on these rules.</summary>
internal static class AccessRules
{
    public static AccessMode ModeOf(TransactionOperation step) => step.Verb switch
    {
        TransactionVerb.Peek or TransactionVerb.Hold when !step.ReadsMajority => AccessMode.OwnCopy,
        TransactionVerb.Fence => AccessMode.ReadFirst,
        _ => AccessMode.Repeatable,
    };

    /// <summary>For a step that needs no hold.</summary>
    public static KvResult<AccessResult> Apply(IActorContext context, HeldValue value, TransactionOperation step, long bytesMax) =>
        step.Verb switch
        {
            _ when step.IsOnRecord => Decide(context, value, step),
            TransactionVerb.Apply when !LargeDraft.TryObtain(context, value) => ReplicaErrors.Busy(context.Self.Node.Name),
            TransactionVerb.Apply or TransactionVerb.Discard => new AccessResult(Settle(context, value, step), TransactionReply.Empty),
            TransactionVerb.Fence => Fence(value, step.Decision),
            // The own copy may have missed the settlement. The next attempt holds the key, and reads a majority.
            TransactionVerb.Peek when !step.ReadsMajority && !value.Intent.IsEmpty => TransactionErrors.Conflict,
            _ when !value.Intent.IsEmpty => TransactionErrors.Unsettled,
            TransactionVerb.Validate => value.History == step.Version ? Unchanged(value) : TransactionErrors.Conflict,
            TransactionVerb.Peek => Peek(context, value, step, bytesMax),
            _ => Execute(context, value, step.Commands, bytesMax),
        };

    /// <summary>Applies or discards an intent. Any node may do that, so it may be gone.</summary>
    public static HeldValue Settle(IActorContext context, HeldValue value, TransactionOperation step)
    {
        if (Intent.Decode(value.Intent) is not { } intent || intent.Decision != step.Decision)
            return value;
        HeldValue cleared = value.WithIntent(context, intent: default);
        return step.Verb != TransactionVerb.Apply ? cleared
            : intent.Draft.IsEmpty ? cleared.Replay(context, intent)
            : cleared.Adopt(LargeDraft.Open(context, value.Key, intent), intent);
    }

    /// <summary>The reply leaves out the commands that would keep the event loop too long. They have not run.</summary>
    public static KvResult<AccessResult> Run(
        IActorContext context, HeldValue value, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        if (commands.Count == 0 && value is { WriteVersion: 0, Key.Generation: 0 })
            return Unchanged(value);
        var results = new List<CommandResult>(commands.Count);
        try
        {
            KvResult<HeldValue> run = commands is [{ Request.Name: PieceSteps.ReadName or WalkSteps.WindowName }]
                ? Scan(context, value, commands, results)
                : value.Run(context, commands, results);
            if (!run.TryGetValue(out HeldValue? after, out KvError? error))
                return error;
            var reply = new TransactionReply(results, value.WriteVersion) { Generation = value.Key.Generation };
            return reply.Bytes > bytesMax ? TransactionErrors.TooLarge(bytesMax) : new AccessResult(after, reply);
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }
    }

    /// <summary>The error of commands whose client has its replies already; null when all have succeeded.</summary>
    public static KvError? RefusalOf(TransactionReply reply, int commands)
    {
        for (int at = 0; at < reply.Results.Count; at++)
        {
            if (new Reply(reply.Results[at].Reply) is { IsError: true } error)
                return TransactionErrors.Refused(error.Text);
        }

        return reply.Results.Count < commands ? TransactionErrors.NeedsPieces : null;
    }

    public static KvResult<AccessResult> Unchanged(HeldValue value) => new AccessResult(value, TransactionReply.Empty);

    private static KvResult<HeldValue> Scan(
        IActorContext context, HeldValue value, IReadOnlyList<CommandOperation> reads, List<CommandResult> results) =>
        PageStore.Of(context).Scan(() => value.Run(context, reads, results));

    // Without a hold, no later step could run the rest.
    private static KvResult<AccessResult> Execute(
        IActorContext context, HeldValue value, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        KvResult<AccessResult> done = Run(context, value, commands, bytesMax);
        return done.ValueOrDefault?.Reply.Results.Count < commands.Count ? TransactionErrors.NeedsPieces : done;
    }

    private static KvResult<AccessResult> Peek(IActorContext context, HeldValue value, TransactionOperation step, long bytesMax) =>
        Execute(context, value, step.Commands, bytesMax).TryGetValue(out AccessResult? read, out KvError? error)
            ? new AccessResult(value, read.Reply with { Version = value.History })
            : error;

    private static AccessResult Fence(HeldValue value, DecisionId decision)
    {
        var missing = new TransactionReply([]) { Generation = value.Key.Generation };
        return Intent.DecisionOf(value.Intent) == decision
            ? new AccessResult(value, missing with { Version = decision.Sequence })
            : new AccessResult(value.Fenced(), missing);
    }

    private static KvResult<AccessResult> Decide(IActorContext context, HeldValue value, TransactionOperation step)
    {
        var before = DecisionRecord.Decode(value.Intent);
        if (before is null && !value.Intent.IsEmpty)
            return TransactionErrors.Unreadable();
        var after = DecisionRecord.After(before, step, value.NowMillis);
        if (!ReferenceEquals(before, after))
            value = value.WithIntent(context, after?.Encode() ?? default);
        return new AccessResult(value, new TransactionReply([new CommandResult(value.Intent)]));
    }
}
