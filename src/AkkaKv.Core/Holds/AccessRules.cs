using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>What each step of a transaction does to the stored value of a key. The safety of transactions rests on these rules.</summary>
internal static class AccessRules
{
    // A replay groups commands into other writes than their steps did. Large ones could then pass a limit, so they are tried first.
    private const int UntriedBytesMax = 256 << 10;

    public static AccessMode ModeOf(TransactionOperation step) => step.Verb switch
    {
        TransactionVerb.Peek or TransactionVerb.Hold when !step.ReadsMajority => AccessMode.OwnCopy,
        TransactionVerb.Commit => AccessMode.ReadFirst,
        _ => AccessMode.Repeatable,
    };

    /// <summary>For a step that needs no hold.</summary>
    public static KvResult<AccessResult> Apply(IActorContext context, HeldValue value, TransactionOperation step, long bytesMax) =>
        step.Verb switch
        {
            >= TransactionVerb.OpenRecord => Decide(context, value, step),
            TransactionVerb.Apply or TransactionVerb.Discard => Settle(context, value, step),
            // The own copy may have missed the settlement. The next attempt holds the key, and reads a majority.
            TransactionVerb.Peek when !step.ReadsMajority && !value.Intent.IsEmpty => TransactionErrors.Conflict,
            _ when !value.Intent.IsEmpty => TransactionErrors.Unsettled,
            TransactionVerb.Validate => value.History == step.Version ? Unchanged(value) : TransactionErrors.Conflict,
            TransactionVerb.Peek => Peek(context, value, step, bytesMax),
            _ => Run(context, value, step.Commands, bytesMax),
        };

    /// <summary>For the step that ends the work on a held key.</summary>
    /// <param name="reply">That of the step's own commands.</param>
    public static KvResult<AccessResult> Finish(
        IActorContext context, HeldValue value, KeyHold hold, TransactionVerb verb, TransactionReply reply)
    {
        if (!value.Intent.IsEmpty || value.Version != hold.Version)
            return TransactionErrors.Conflict;
        if (verb is not (TransactionVerb.Prepare or TransactionVerb.Commit))
        {
            hold.Seal(value, intent: null);
            return new AccessResult(value, reply);
        }

        Intent intent = hold.IntentOn(value);
        if (intent.Commands.Count > 1 && intent.Commands.Sum(static command => command.Bytes) > UntriedBytesMax
            && RefusalOf(Run(context, value with { NowMillis = intent.NowMillis }, intent.Commands, long.MaxValue)) is { } refusal)
            return refusal;
        HeldValue after = verb == TransactionVerb.Prepare ? value.WithIntent(context, intent.Encode()) : value.Replay(context, intent);
        hold.Seal(verb == TransactionVerb.Prepare ? value : after, verb == TransactionVerb.Prepare ? intent : null);
        return new AccessResult(after, reply with { Version = value.WriteVersion });
    }

    /// <summary>For the application of an intent whose hold has lasted.</summary>
    public static KvResult<AccessResult> ApplyHeld(IActorContext context, HeldValue value, KeyHold hold, TransactionOperation step)
    {
        KvResult<AccessResult> done = Settle(context, value, step);

        // After a write without an order, the result is not the value that the next holder has seen.
        if (!ReferenceEquals(done.Value.Value, value) && value.Version == hold.Version)
            hold.Seal(done.Value.Value, intent: null);
        return done;
    }

    public static KvResult<AccessResult> Run(
        IActorContext context, HeldValue value, IReadOnlyList<CommandOperation> commands, long bytesMax)
    {
        var results = new List<CommandResult>(commands.Count);
        try
        {
            if (!value.Run(context, commands, results).TryGetValue(out HeldValue? after, out KvError? error))
                return error;
            return results.Sum(static result => (long)result.Reply.Length) > bytesMax
                ? TransactionErrors.TooLarge(bytesMax)
                : new AccessResult(after, new TransactionReply(results, value.WriteVersion) { Generation = value.Key.Generation });
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return TransactionErrors.Conflict;
        }
    }

    /// <summary>The error of commands whose client has its replies already; null when all have succeeded.</summary>
    public static KvError? RefusalOf(TransactionReply reply) => reply.Results.Select(static result => new Reply(result.Reply))
        .Where(static one => one.IsError).Select(static error => TransactionErrors.Refused(error.Text)).FirstOrDefault();

    public static KvResult<AccessResult> Unchanged(HeldValue value) => new AccessResult(value, TransactionReply.Empty);

    private static KvError? RefusalOf(KvResult<AccessResult> run) => run.Error ?? RefusalOf(run.Value.Reply);

    private static KvResult<AccessResult> Peek(IActorContext context, HeldValue value, TransactionOperation step, long bytesMax) =>
        Run(context, value, step.Commands, bytesMax).TryGetValue(out AccessResult? read, out KvError? error)
            ? new AccessResult(value, read.Reply with { Version = value.History })
            : error;

    // Any node may settle an intent, so it may be gone.
    private static KvResult<AccessResult> Settle(IActorContext context, HeldValue value, TransactionOperation step)
    {
        if (Intent.Decode(value.Intent) is not { } intent || intent.Decision != step.Decision)
            return Unchanged(value);
        HeldValue cleared = value.WithIntent(context, intent: default);
        return new AccessResult(step.Verb == TransactionVerb.Apply ? cleared.Replay(context, intent) : cleared, TransactionReply.Empty);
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
