using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Gateway;

/// <param name="Put">Null deletes the key.</param>
internal readonly record struct UnorderedWrite(EntryKey Key, Address Coordinator, PutRequest? Put);

/// <summary>The keys of a transaction without an order. Each has its turn and a copy of its whole value. See ADR 102.</summary>
/// <remarks>Invariant: it waits only for a key that sorts after all that it holds, so transactions never wait in a circle.</remarks>
/// <param name="bytesMax">Bounds the copies together, and the replies of one call.</param>
internal sealed class UnorderedWorkspace(AttemptPath path, RequestOptions options, int valueBytesMax, long bytesMax)
{
    /// <summary>The keys are taken one after the other, while other clients wait for the first.</summary>
    public const int KeysMax = 256;

    // The bytes that the commands of one key may go through, in largest values.
    private const int WorkValuesMax = 64;

    private readonly SortedList<EntryKey, (UnorderedHoldResponse Hold, CommandRun Run)> _keys = new(KeyOrder);
    private long _bytes;

    public bool IsRepeated { get; init; }

    public IEnumerable<Address> Coordinators => _keys.Values.Select(static key => key.Hold.Coordinator);

    private static Comparer<EntryKey> KeyOrder { get; } = Comparer<EntryKey>.Create(static (one, other) =>
        one.Bucket == other.Bucket ? one.Name.Span.SequenceCompareTo(other.Name.Span) : string.CompareOrdinal(one.Bucket, other.Bucket));

    /// <summary>The keys that it must still take, in that order.</summary>
    public KvResult<EntryKey[]> MissingOf(IEnumerable<EntryKey> keys)
    {
        EntryKey[] missing = [.. keys.Where(key => !_keys.ContainsKey(key)).Distinct().Order(KeyOrder)];
        return _keys.Count + missing.Length <= KeysMax ? missing : TransactionErrors.TooManyUnordered(KeysMax);
    }

    public GatewayOperationRequest HoldOf(EntryKey key, Address replyTo)
    {
        TurnVerb verb = _keys.Count == 0 || KeyOrder.Compare(_keys.Keys[^1], key) < 0 ? TurnVerb.Wait : TurnVerb.Try;
        var hold = new UnorderedHold(verb, path == AttemptPath.WithoutMajority ? OrderNeed.Optional : OrderNeed.None)
        {
            ReadsAllOwners = IsRepeated,
        };
        return new(key, hold, options with { ObjectBytesMax = Math.Max(1, bytesMax - _bytes) }, replyTo);
    }

    public void Add(EntryKey key, UnorderedHoldResponse hold)
    {
        var run = new CommandRun(hold.Entry.Siblings, hold.NowMillis, valueBytesMax, new RandomSource(hold.Seed)) { IsUnordered = true };
        _keys.Add(key, (hold, run));
        _bytes += hold.Entry.Siblings.Sum(static sibling => (long)sibling.ValueBytes);
    }

    /// <summary>Runs commands on keys that it holds. That may take long, so the caller is not on an event loop.</summary>
    public KvResult<ReadOnlyMemory<byte>[]> Run(IEnumerable<(EntryKey Key, CommandOperation Command)> steps)
    {
        (List<ReadOnlyMemory<byte>> replies, long bytes) = ([], 0);
        foreach ((EntryKey key, CommandOperation command) in steps)
        {
            (UnorderedHoldResponse hold, CommandRun run) = _keys[key];
            bool asksVersion = command.Request.Name == TransactionSteps.VersionName;
            if (!asksVersion)
                run.Run(command);
            if (run.Refusal is not null || run.WorkBytes > WorkValuesMax * Math.Max(valueBytesMax, bytesMax))
                return run.Refusal ?? TransactionErrors.TooMuchWork();
            replies.Add(asksVersion ? Reply.Status(hold.Entry.Version).Bytes : run.LastReply);
            if ((bytes += replies[^1].Length) > bytesMax)
                return RequestErrors.ObjectTooLarge(bytes, bytesMax);
        }

        return replies.ToArray();
    }

    /// <summary>The writes of its commit, in rounds. A round begins when the one before it has succeeded.</summary>
    /// <remarks>Values that shrink come last, so a failure leaves a moved element in both keys rather than in none.</remarks>
    public KvResult<UnorderedWrite[][]> Rounds()
    {
        try
        {
            UnorderedWrite[][] rounds = [.. _keys.Keys.Where(key => _keys[key].Run.IsChanged).GroupBy(key => _keys[key].Run.Shrinks)
                .OrderBy(static round => round.Key).Select(round => round.Select(WriteOf).ToArray())];
            int largest = rounds.SelectMany(static round => round).Max(static write => write.Put?.Value.Length) ?? 0;
            return largest <= valueBytesMax ? rounds : RequestErrors.ValueTooLarge(largest, valueBytesMax);
        }
        catch (RedisException tooLarge)
        {
            return tooLarge.AsAbort();
        }
    }

    /// <summary>The error of a commit, from the outcome of each write so far; null while all have succeeded.</summary>
    public static KvError? FailureOf(List<KvError?> writes) => writes.Find(static error => error is not null) switch
    {
        { } first when writes.Count > 1 && !writes.TrueForAll(static error => error is { Outcome: KvOutcome.NotAttempted }) =>
            TransactionErrors.HalfDone(first),
        var first => first,
    };

    private UnorderedWrite WriteOf(EntryKey key)
    {
        (UnorderedHoldResponse hold, CommandRun run) = _keys[key];
        return new(key, hold.Coordinator, run.ToPut(wasWritten: hold.Entry.Context is not null));
    }
}
