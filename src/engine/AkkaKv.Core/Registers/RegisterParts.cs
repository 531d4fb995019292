using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>What one register does next with its part of a request.</summary>
internal readonly record struct PartStep(int Part, StepsMode Mode);

/// <summary>The outcome of a request whose parts were all tried.</summary>
/// <param name="Tried">The result of each part.</param>
/// <param name="Next">The steps that make the outcome last.</param>
internal sealed record StepsDecision(bool Succeeds, StrongResult[] Tried, PartStep[] Next);

/// <summary>A request on strong keys with different tags or buckets, divided into a part for each register.</summary>
/// <remarks>
/// A repetition finds the outcome by the request's id. After a failure, the registers with a failed condition record the id. After a
/// success all do, except those that are only checked: otherwise a key that many transactions read would run out of space for ids.
/// </remarks>
internal sealed class RegisterParts
{
    // The programs of the facades begin with lower numbers. The second kind has the bucket of each step.
    private const byte ProgramKind = 128;
    private const byte ProgramKindWithBuckets = 129;

    private const int BucketBytesMax = 64;

    // The positions of the steps of each part.
    private readonly int[][] _positions;

    /// <param name="request">Checked.</param>
    public RegisterParts(StrongRequest request)
    {
        IGrouping<EntryKey, int>[] parts = [.. Enumerable.Range(0, request.Steps.Count).GroupBy(at => RegisterOf(request.Steps[at]))];
        (Request, Registers) = (request, Array.ConvertAll(parts, static part => part.Key));
        _positions = Array.ConvertAll(parts, static part => part.ToArray());

        EntryKey RegisterOf(StrongStep step) => new(step.Bucket ?? request.Bucket, StrongNames.RegisterOf(step.Key.Span).ToArray());
    }

    public StrongRequest Request { get; }

    /// <summary>One for each part.</summary>
    public EntryKey[] Registers { get; }

    public TransactionTraits Traits => new()
    {
        IsOnRegisters = true,
        ClientRepeats = true,
        OnlyReads = Request.IsRead,
        HasOwnOptions = Request.Timeout is not null,
        IsLarge = Request.Steps.Sum(static step => step.Key.Length + step.Value.Length) > AttemptOptions.ProgramBytesMax,
    };

    /// <summary>The first steps of an attempt.</summary>
    public IEnumerable<PartStep> Tries => Parts.Select(static part => new PartStep(part, StepsMode.Try));

    private IEnumerable<int> Parts => Enumerable.Range(0, Registers.Length);

    /// <param name="request">As from <see cref="StrongRequest.InFirstBucket"/>.</param>
    public static bool AreSeveral(StrongRequest request) => request.Steps.Count > 1 && request.Steps.Any(
        step => step.Bucket is not null || !StrongNames.ShareRegister(step.Key.Span, request.Steps[0].Key.Span));

    public static bool IsProgram(ReadOnlyMemory<byte> body) => body.Span is [ProgramKind or ProgramKindWithBuckets, ..];

    /// <returns>Null for a malformed program. The request is not checked.</returns>
    public static StrongRequest? RequestOf(ReadOnlyMemory<byte> program)
    {
        var input = new ByteReader(program[1..]);
        string bucket = input.Text(BucketBytesMax);
        string[] buckets = new string[program.Span[0] == ProgramKind ? 0 : input.Count(StrongRequest.StepsMax)];
        for (int at = 0; at < buckets.Length; at++)
            buckets[at] = input.Text(BucketBytesMax);
        StrongRequest? request = input.Failed ? null : RegisterSteps.Decode(input.Take(input.Left), bucket, out _);
        if (buckets.Length == 0)
            return request;
        return request?.Steps.Count != buckets.Length ? null : request with
        {
            Steps = [.. request.Steps.Zip(buckets, static (step, own) => step with { Bucket = own.Length == 0 ? null : own })],
        };
    }

    /// <summary>The whole request, for the node that runs it.</summary>
    public ReadOnlyMemory<byte> ToProgram()
    {
        byte[] steps = RegisterSteps.Encode(StepsMode.Run, Request.Id, Request.Steps)[^1];
        bool hasBuckets = Request.Steps.Any(static step => step.Bucket is not null);
        var output = new ByteWriter(2 + BucketBytesMax + steps.Length);
        output.Byte(hasBuckets ? ProgramKindWithBuckets : ProgramKind);
        output.Text(Request.Bucket);
        if (hasBuckets)
        {
            output.VarInt((ulong)Request.Steps.Count);
            foreach (StrongStep step in Request.Steps)
                output.Text(step.Bucket ?? "");
        }

        output.Bytes(steps);
        return output.Written;
    }

    public byte[][] CommandOf(PartStep step) => RegisterSteps.Encode(step.Mode, Request.IsRead ? null : Request.Id, StepsOf(step.Part));

    /// <param name="replies">To the <see cref="Tries"/>.</param>
    public KvResult<StepsDecision> Decide(IReadOnlyList<ReadOnlyMemory<byte>> replies)
    {
        StepsOutcome[] tried = [.. replies.Select(RegisterSteps.OutcomeOf).OfType<StepsOutcome>()];
        if (tried.Length != Registers.Length)
            return TransactionErrors.Unreadable();
        if (Array.Exists(tried, static part => part is { IsRepeated: true, Result.Succeeded: true }))
        {
            // The checks held when the request first ran, whatever their keys have now.
            foreach (int part in Parts.Where(OnlyChecks))
                tried[part] = new StepsOutcome(PassedChecksOf(part), IsRepeated: true);
            if (!Array.TrueForAll(tried, static part => part.IsRepeated))
                return StrongErrors.IdReused();
        }

        bool succeeds = Array.TrueForAll(tried, static part => part.Result.Succeeded);
        IEnumerable<PartStep> next = Request.IsRead ? []
            : succeeds ? Parts.Where(part => !OnlyChecks(part)).Select(static part => new PartStep(part, StepsMode.Run))
            : Parts.Select(part => new PartStep(part, tried[part].Result.Succeeded ? StepsMode.Describe : StepsMode.Run));
        return new StepsDecision(succeeds, Array.ConvertAll(tried, static part => part.Result), [.. next]);
    }

    /// <summary>The results of all steps in their order, with pending versions.</summary>
    /// <param name="replies">To the next steps of the decision; none if these were deferred.</param>
    public KvResult<StrongResult> Join(StepsDecision decision, IReadOnlyList<ReadOnlyMemory<byte>> replies)
    {
        StrongResult[] ofParts = [.. decision.Tried];
        foreach ((PartStep step, ReadOnlyMemory<byte> reply) in decision.Next.Zip(replies))
        {
            if (RegisterSteps.OutcomeOf(reply) is not { } outcome)
                return TransactionErrors.Unreadable();
            ofParts[step.Part] = outcome.Result;
        }

        var results = new StepResult[Request.Steps.Count];
        foreach ((int[] part, StrongResult result) in _positions.Zip(ofParts))
        {
            foreach ((int at, StepResult step) in part.Zip(result.Steps))
                results[at] = step;
        }

        return new StrongResult(decision.Succeeds, results);
    }

    /// <summary>The result of a transaction on the replicated logs, whose versions are final at once.</summary>
    /// <param name="committed">The encoded result of another node, unless this one has its own.</param>
    /// <returns>Null when these bytes are malformed.</returns>
    public StrongResult? ResultOf(ReadOnlyMemory<byte> committed, StrongResult? own) =>
        (own ?? RegisterCodec.DecodeResult(committed)) is { } result && result.Steps.Count == Request.Steps.Count ? result : null;

    private IEnumerable<StrongStep> StepsOf(int part) => _positions[part].Select(at => Request.Steps[at]);

    private StrongResult PassedChecksOf(int part) =>
        new(Succeeded: true, [.. StepsOf(part).Select(static step => new StepResult(step.IfVersion ?? 0))]);

    private bool OnlyChecks(int part) => StepsOf(part).All(static step => step.Kind == StepKind.Check);
}
