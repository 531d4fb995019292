using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The reply to a <see cref="StepsTask"/>.</summary>
/// <remarks>
/// Layout: the number of results, and each of them; then the same for the written keys, each with its bytes before its result.
/// A result is 0 for <see cref="OperationResult.Stored"/>. Any other has flags, its reply, and the fields that the flags name.
/// </remarks>
/// <param name="Results">One for each step that has run.</param>
/// <param name="Written">The last write of each key that a transaction has changed. Empty unless its task needs contexts.</param>
internal sealed record StepResults(OperationResult[] Results, (StoreKey Key, OperationResult Write)[] Written)
{
    private const int HasReply = 1;
    private const int HasChange = 2;
    private const int HasSeen = 4;
    private const int HasReplaced = 8;
    private const int IsStructured = 16;
    private const int HasVersion = 32;
    private const int HasBlockedClients = 64;
    private const int HasWaited = 128;

    public static ReadOnlyMemory<byte> Encode(
        ReadOnlySpan<OperationResult> results, ReadOnlySpan<(StoreKey Key, OperationResult Write)> written)
    {
        int bytes = 8;
        foreach (OperationResult result in results)
            bytes += ReferenceEquals(result, OperationResult.Stored) ? 1 : result.Reply.Length + 8;
        var output = new ByteWriter(bytes);
        output.VarInt((ulong)results.Length);
        foreach (OperationResult result in results)
            Write(ref output, result);
        output.VarInt((ulong)written.Length);
        foreach ((StoreKey key, OperationResult write) in written)
        {
            output.Block(key.Span);
            Write(ref output, write);
        }

        return output.Written;
    }

    /// <returns>Null for other bytes. The replies are views of them.</returns>
    public static StepResults? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        var results = new OperationResult[input.Count(input.Left)];
        for (int at = 0; at < results.Length; at++)
        {
            if (Read(ref input) is not { } result)
                return null;
            results[at] = result;
        }

        int count = input.Count(input.Left);
        (StoreKey, OperationResult)[] written = count == 0 ? [] : new (StoreKey, OperationResult)[count];
        for (int at = 0; at < written.Length; at++)
        {
            if (!StoreKey.TryRead(input.Block(StoreKey.BytesMax), out StoreKey? key) || Read(ref input) is not { } write)
                return null;
            written[at] = (key!, write);
        }

        return input.IsComplete ? new StepResults(results, written) : null;
    }

    private static void Write(ref ByteWriter output, OperationResult result)
    {
        if (ReferenceEquals(result, OperationResult.Stored))
        {
            output.Byte(0);
            return;
        }

        output.Byte((byte)(HasReply | (result.Change is null ? 0 : HasChange) | (result.Seen.IsEmpty ? 0 : HasSeen)
            | (result.SiblingsReplaced == 0 ? 0 : HasReplaced) | (result.IsStructured ? IsStructured : 0)
            | (result.Version == 0 ? 0 : HasVersion) | (result.HasBlockedClients ? HasBlockedClients : 0)
            | (result.HasWaited ? HasWaited : 0)));
        output.Block(result.Reply.Span);
        if (result.Change is { } kind)
        {
            output.Byte((byte)kind);
            output.VarInt((ulong)result.Siblings);
        }

        if (!result.Seen.IsEmpty)
            SiblingSetCodec.WriteVector(ref output, result.Seen);
        if (result.SiblingsReplaced > 0)
            output.VarInt((ulong)result.SiblingsReplaced);
        if (result.Version > 0)
            output.VarInt((ulong)result.Version);
    }

    private static OperationResult? Read(ref ByteReader input)
    {
        int flags = input.Byte();
        if (flags == 0)
            return OperationResult.Stored;

        ReadOnlyMemory<byte> reply = input.Block(int.MaxValue);
        (KeyEventKind? change, int siblings) =
            (flags & HasChange) == 0 ? default : ((KeyEventKind?)input.Byte(), input.Count(int.MaxValue));
        VersionVector seen = VersionVector.Empty;
        if ((flags & HasSeen) != 0 && !SiblingSetCodec.TryReadVector(ref input, out seen))
            return null;

        return new OperationResult(reply)
        {
            Change = change,
            Siblings = siblings,
            Seen = seen,
            SiblingsReplaced = (flags & HasReplaced) == 0 ? 0 : input.Count(int.MaxValue),
            IsStructured = (flags & IsStructured) != 0,
            HasBlockedClients = (flags & HasBlockedClients) != 0,
            HasWaited = (flags & HasWaited) != 0,
            Version = (flags & HasVersion) == 0 ? 0 : (long)input.VarInt(),
        };
    }
}
