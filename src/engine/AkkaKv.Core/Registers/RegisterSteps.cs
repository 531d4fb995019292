using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>What a register does with its part of a request. The numbers are stored.</summary>
public enum StepsMode : byte
{
    Run = 0,

    /// <summary>Runs the steps, and keeps no change.</summary>
    Try = 1,

    /// <summary>Shows their keys and locks, as after a failed condition.</summary>
    Describe = 2,
}

/// <param name="IsRepeated">The register knows the request's id, so this is the result of its first run.</param>
public sealed record StepsOutcome(StrongResult Result, bool IsRepeated);

/// <summary>The steps of a <see cref="StrongRequest"/> as a command, which a transaction can run and an intent can store.</summary>
public static class RegisterSteps
{
    /// <summary>The first version of a transaction until it commits. No real version is as large.</summary>
    public const long PendingVersion = 1L << 53;

    /// <summary>The requests that can share an intent. It reserves a version for each.</summary>
    internal const int RequestsMax = 64;

    internal const string CommandName = "kv.steps";

    private const int TextBytesMax = 255;

    /// <param name="steps">Checked, and none of them waits or acquires a lock.</param>
    public static byte[][] Encode(StepsMode mode, string? id, IEnumerable<StrongStep> steps)
    {
        var output = new ByteWriter(256);
        output.Byte((byte)mode);
        output.Text(id ?? "");
        foreach (StrongStep step in steps)
        {
            output.VarInt((ulong)step.Kind);
            output.Block(step.Key.Span);
            output.VarInt((ulong?)step.IfVersion + 1 ?? 0);
            output.VarInt((ulong)(step.FencingToken ?? 0));
            output.Block(step.Value.Span);
            output.Text(step.ContentType ?? "");
            output.VarInt((ulong)(step.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0));
            output.Text(step.Owner ?? "");
            if (step.Kind == StepKind.Decrement)
                output.VarInt((ulong)step.Amount);
        }

        return [Encoding.ASCII.GetBytes(CommandName), output.Written.ToArray()];
    }

    /// <returns>Null when the bytes are no outcome.</returns>
    public static StepsOutcome? OutcomeOf(ReadOnlyMemory<byte> reply) =>
        !reply.IsEmpty && RegisterCodec.DecodeResult(reply[1..]) is { } result ? new(result, reply.Span[0] == 1) : null;

    internal static bool MayWrite(CommandOperation command) =>
        command is { Request.Name: CommandName, Parts: [_, [(byte)StepsMode.Run, ..]] };

    internal static byte[] Encode(StepsOutcome outcome) =>
        [outcome.IsRepeated ? (byte)1 : (byte)0, .. RegisterCodec.Encode(outcome.Result).Span];

    /// <returns>Null when the argument of the command is malformed.</returns>
    internal static StrongRequest? Decode(ReadOnlyMemory<byte> encoded, string bucket, out StepsMode mode)
    {
        var input = new ByteReader(encoded);
        (mode, string? id, List<StrongStep> steps) = ((StepsMode)input.Count((int)StepsMode.Describe), ReadOptional(ref input), []);
        while (input is { Left: > 0, Failed: false } && steps.Count < StrongRequest.StepsMax)
        {
            var kind = (StepKind)input.Count((int)StepKind.Decrement);
            steps.Add(new StrongStep(kind, input.Block(StoreKey.BytesMax))
            {
                IfVersion = input.VarInt() is > 0 and var next ? (long)(next - 1) : null,
                FencingToken = input.VarInt() is > 0 and var token ? (long)token : null,
                Value = input.Block(int.MaxValue),
                ContentType = ReadOptional(ref input),
                ExpiresAt = input.VarInt() is > 0 and <= ValueContent.LastMillis and var end
                    ? DateTimeOffset.FromUnixTimeMilliseconds((long)end)
                    : null,
                Owner = ReadOptional(ref input),
                Amount = kind == StepKind.Decrement ? (long)input.VarInt() : 0,
            });
        }

        bool isValid = input.IsComplete && !steps.Exists(static step =>
            step is { Key.IsEmpty: true } or { Kind: StepKind.Acquire } or { Kind: StepKind.Renew or StepKind.Release, Owner: null }
                or { Kind: StepKind.Decrement, Amount: < 1 });
        return isValid ? new StrongRequest(bucket, steps) { Id = id } : null;
    }

    private static string? ReadOptional(ref ByteReader input) => input.Text(TextBytesMax) is { Length: > 0 } text ? text : null;
}
