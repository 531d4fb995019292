using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Structures;

namespace AkkaKv.Core.Registers;

/// <summary>Runs commands of Redis on one key of a register, between one get and one put.</summary>
/// <param name="calls">They wait together, so the time of the last one is within each of them.</param>
/// <param name="firstVersion">Each further command has the next one.</param>
internal sealed class RegisterCommands(
    RegisterContent content, IReadOnlyList<RegisterRequest> calls, long firstVersion, LockRules locks, int valueBytesMax)
{
    /// <summary>The same instance as before when nothing has changed.</summary>
    public RegisterContent Content { get; private set; } = content;

    /// <inheritdoc cref="RegisterChange.Recent"/>
    public RecentTimes Recent { get; init; }

    /// <inheritdoc cref="CommandRun.Refusal"/>
    public KvError? Refusal { get; private set; }

    private ReadOnlyMemory<byte> Key => calls[0].Request.Steps[0].Key;

    /// <summary>A key as commands read it.</summary>
    public static Sibling[] ValuesOf(KeyEntry? key) => key is null ? [] : [SiblingOf(key)];

    /// <returns>The results of the first commands, at least one, as in <see cref="RegisterRequest.Operation"/>.</returns>
    public KvResult<StrongResult>[] Run(RandomSource random, int commandsMax)
    {
        RegisterRequest read = calls[^1] with { Request = calls[0].Request };
        Content = new KeyWrites(read, firstVersion, valueBytesMax).Expire(Content);
        var run = new CommandRun(ValuesOf(Content.KeyOf(Key)), calls[^1].NowMillis, valueBytesMax, random)
        {
            DefaultExpiryMillis = calls[^1].DefaultExpiryMillis,
            Work = calls[^1].Work,
        };
        do
        {
            run.Run((CommandOperation)calls[run.Count].Operation!);
        }
        while (run.Count < commandsMax && run.TakesMore);

        OperationResult changed = OperationResult.Nothing with { Change = KeyEventKind.Put };
        OperationResult[] results = [.. Enumerable.Range(0, run.Count).Select(index => run.ResultOf(index, changed))];
        int last = Array.FindLastIndex(results, static result => result.Change is not null);

        // One command may have made the value too large for all.
        if (last >= 0 && Write(run, firstVersion + (read.TransactionBallot is null ? last : 0)) is { } error)
            return run.Count > 1 ? Run(random, commandsMax: 1) : [Refusal = error];
        Refusal = run.Refusal;
        bool exists = Content.KeyOf(Key) is not null;
        return [.. results.Select((result, index) => ResultOf(result, exists && result.Change is not null ? firstVersion + index : 0))];
    }

    private static KvResult<StrongResult> ResultOf(OperationResult result, long version) =>
        new StrongResult(Succeeded: result.Change is not null, [new StepResult(version) { Value = result.Reply }]);

    private static Sibling SiblingOf(KeyEntry key) => new("", key.Value.Payload, key.Value.ContentType, null, key.Value.ExpiryTime())
    {
        Entries = key.Structure is { } root ? new CommandView(root) : null,
    };

    private KvError? Write(CommandRun run, long version)
    {
        (PutRequest? put, IReadOnlyList<Change>? changes) = run.ToWrite(wasWritten: true);
        if (put?.Value.Length > valueBytesMax)
            return RequestErrors.ValueTooLarge(put.Value.Length, valueBytesMax);
        StrongStep step = put is null
            ? new(StepKind.Delete, Key)
            : new(StepKind.Put, Key) { Value = put.Value, ContentType = put.ContentType, ExpiresAt = put.ExpiresAt };
        RegisterRequest call = calls[^1] with { Request = new StrongRequest(calls[0].Request.Bucket, [step]) };
        var change = new RegisterChange(Content, call, version, locks, valueBytesMax) { Changes = changes, Recent = Recent };
        KvResult<StrongResult> result = change.Run();

        // Commands that create a key and remove it again share a delete of an absent key.
        Content = put is null && Content.KeyOf(Key) is null ? RemovalMarks.With(change.Content, Key, version) : change.Content;
        return result.Error;
    }
}
