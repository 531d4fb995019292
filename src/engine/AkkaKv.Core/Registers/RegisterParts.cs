using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>A request on strong keys with different tags, divided into a part for each register.</summary>
internal sealed class RegisterParts
{
    // The programs of the facades begin with lower numbers.
    private const byte ProgramKind = 128;

    private const int BucketBytesMax = 64;

    // The positions of the steps of each part.
    private readonly int[][] _positions;

    /// <param name="request">Checked.</param>
    public RegisterParts(StrongRequest request)
    {
        IGrouping<EntryKey, int>[] parts = [.. Enumerable.Range(0, request.Steps.Count)
            .GroupBy(at => new EntryKey(request.Bucket, StrongNames.RegisterOf(request.Steps[at].Key.Span).ToArray()))];
        (Request, Registers) = (request, Array.ConvertAll(parts, static part => part.Key));
        _positions = Array.ConvertAll(parts, static part => part.ToArray());
    }

    public StrongRequest Request { get; }

    /// <summary>One for each part.</summary>
    public EntryKey[] Registers { get; }

    public static bool AreSeveral(StrongRequest request) => request.Steps.Count > 1 && request.Steps.Any(
        step => !StrongNames.ShareRegister(step.Key.Span, request.Steps[0].Key.Span));

    public static bool IsProgram(ReadOnlyMemory<byte> body) => body.Span is [ProgramKind, ..];

    /// <returns>Null for a malformed program. The request is not checked.</returns>
    public static StrongRequest? RequestOf(ReadOnlyMemory<byte> program)
    {
        var input = new ByteReader(program[1..]);
        return input.Text(BucketBytesMax) is { } bucket ? RegisterSteps.Decode(input.Take(input.Left), bucket, out _) : null;
    }

    /// <summary>The whole request, for the node that runs it.</summary>
    public ReadOnlyMemory<byte> ToProgram()
    {
        byte[] steps = RegisterSteps.Encode(StepsMode.Run, Request.Id, Request.Steps)[^1];
        var output = new ByteWriter(2 + BucketBytesMax + steps.Length);
        output.Byte(ProgramKind);
        output.Text(Request.Bucket);
        output.Bytes(steps);
        return output.Written;
    }

    public byte[][] CommandOf(int part, StepsMode mode) =>
        RegisterSteps.Encode(mode, Request.IsRead ? null : Request.Id, _positions[part].Select(at => Request.Steps[at]));

    /// <summary>The results of all steps in their order, with pending versions.</summary>
    public StrongResult Join(bool succeeded, StepsOutcome[] outcomes)
    {
        var results = new StepResult[Request.Steps.Count];
        foreach ((int[] part, StepsOutcome outcome) in _positions.Zip(outcomes))
        {
            foreach ((int at, StepResult step) in part.Zip(outcome.Result.Steps))
                results[at] = step;
        }

        return new StrongResult(succeeded, results);
    }

    /// <summary>Replaces the pending versions of a result.</summary>
    /// <param name="committed">The result of the commit: an encoded result unless that is given, and each register's version.</param>
    /// <returns>Null when these bytes are malformed.</returns>
    public StrongResult? WithVersions(ReadOnlyMemory<byte> committed, StrongResult? pending)
    {
        int resultBytes = committed.Length - (sizeof(ulong) * Registers.Length);
        if (resultBytes < 0 || (pending ??= RegisterCodec.DecodeResult(committed[..resultBytes]))?.Steps.Count != Request.Steps.Count)
            return null;
        var versions = new ByteReader(committed[resultBytes..]);
        StepResult[] results = [.. pending!.Steps];
        foreach (int[] part in _positions)
        {
            long shift = (long)versions.UInt64() - RegisterSteps.PendingVersion;
            foreach (int at in part.Where(at => results[at].Version >= RegisterSteps.PendingVersion))
                results[at] = results[at] with { Version = results[at].Version + shift };
        }

        return pending with { Steps = results };
    }
}
