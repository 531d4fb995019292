using System.Collections.Immutable;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>
/// The encodings of a register's content and of a result, on disk and between nodes. See docs/internals/storage-format.md.
/// </summary>
public static class RegisterCodec
{
    // Earlier releases have listed all keys. Such a content gets its tree with the next write.
    private const byte Format = 1;
    private const byte FormatWithTree = 2;
    private const int TextBytesMax = 255;

    private delegate void Writes<in T>(ref ByteWriter output, T item);

    private delegate T Reads<out T>(ref ByteReader input);

    /// <summary>Whether an encoded content has locks, without decoding it.</summary>
    public static bool HasLocks(ValueContent value) => value.Payload.Span is [Format or FormatWithTree, not 0, ..];

    /// <summary>Whether further keys may be the entries of the register's set.</summary>
    public static bool AllowsTree(ValueContent value) => value.Payload.Span is [FormatWithTree, ..];

    /// <summary>The <see cref="RegisterContent.Intent"/>. Most contents begin with the name of a key, and need no decoding.</summary>
    public static ReadOnlyMemory<byte> IntentOf(ValueContent value) =>
        value.Payload.Span is [_, 0, < 0x80, not 0, ..] ? default : Decode(value)?.Intent ?? default;

    public static ReadOnlyMemory<byte> Encode(RegisterContent content)
    {
        var output = new ByteWriter(128 + (int)content.Bytes);
        output.Byte(FormatWithTree);
        WriteAll(ref output, content.Locks, Write);
        WriteAll(ref output, content.Keys, Write);
        WriteAll(ref output, content.Ids, Write);
        WriteAll(ref output, content.Marks, Write);
        return output.Written;
    }

    /// <summary>The content without its tree.</summary>
    /// <returns>Null for bytes of another format. Values are views into the payload.</returns>
    public static RegisterContent? Decode(ValueContent value)
    {
        if (value.Payload.IsEmpty)
            return RegisterContent.Empty;
        var input = new ByteReader(value.Payload);
        if (input.Byte() is not (Format or FormatWithTree))
            return null;
        ImmutableArray<LockEntry> locks = ReadAll(ref input, ReadLock);
        var content = new RegisterContent(ReadAll(ref input, ReadKey), locks, ReadAll(ref input, ReadId), ReadAll(ref input, ReadMark));
        return input.IsComplete && locks.All(static entry => !entry.Leases.IsEmpty) ? content : null;
    }

    public static ReadOnlyMemory<byte> Encode(StrongResult result)
    {
        var output = new ByteWriter(result.Steps.Sum(static step => 64 + step.Value.Length));
        output.Byte(result.Succeeded ? (byte)1 : (byte)0);
        WriteAll(ref output, result.Steps, Write);

        // Only a node that knows parts asks for one.
        foreach (StepResult step in result.Steps.Any(static step => step.Part is not null) ? result.Steps : [])
            output.Block(step.Part is { } part ? PartCodec.Encode(part) : []);
        return output.Written;
    }

    /// <returns>Null when the bytes are no result.</returns>
    public static StrongResult? DecodeResult(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        (bool succeeded, StepResult[] steps) = (input.Count(1) == 1, [.. ReadAll(ref input, ReadStep)]);
        foreach (ref StepResult step in input.Left > 0 ? steps.AsSpan() : [])
        {
            ReadOnlyMemory<byte> part = input.Block(int.MaxValue);
            if (!part.IsEmpty && (step = step with { Part = PartCodec.DecodePart(part.ToArray()) }).Part is null)
                return null;
        }

        return input.IsComplete ? new StrongResult(succeeded, steps) : null;
    }

    private static void Write(ref ByteWriter output, LockEntry entry)
    {
        output.Block(entry.Name.Span);
        output.VarInt((ulong)entry.Token);
        WriteAll(ref output, entry.Leases, Write);
    }

    private static LockEntry ReadLock(ref ByteReader input) =>
        new(ReadName(ref input), (long)input.VarInt(), ReadAll(ref input, ReadLease));

    private static void Write(ref ByteWriter output, LockLease lease)
    {
        output.Text(lease.Owner);
        output.VarInt((ulong)lease.Version);
        output.VarInt((ulong)lease.Millis);
    }

    private static LockLease ReadLease(ref ByteReader input) =>
        new(input.Text(TextBytesMax), (long)input.VarInt(), input.Count(int.MaxValue));

    private static void Write(ref ByteWriter output, KeyEntry key)
    {
        output.Block(key.Name.Span);
        output.VarInt((ulong)key.Version);
        output.VarInt((ulong)key.FencingToken);
        output.Block(key.Value.Payload.Span);
        output.Text(key.Value.ContentType ?? "");
        output.VarInt((ulong)key.Value.WrittenAtMillis);
        output.VarInt((ulong)key.Value.ExpiresAtMillis);
    }

    private static KeyEntry ReadKey(ref ByteReader input) => new(
        ReadName(ref input),
        (long)input.VarInt(),
        (long)input.VarInt(),
        new ValueContent(input.Block(int.MaxValue), ReadOptional(ref input), ReadMillis(ref input), ReadMillis(ref input)));

    private static void Write(ref ByteWriter output, RecordedId id)
    {
        output.Text(id.Id);
        output.UInt64(id.StepsHash);
        output.VarInt((ulong)id.AtMillis);
        output.Block(id.Result.Span);
    }

    private static RecordedId ReadId(ref ByteReader input) =>
        new(input.Text(TextBytesMax), input.UInt64(), ReadMillis(ref input), input.Block(int.MaxValue));

    private static void Write(ref ByteWriter output, AttemptMark mark)
    {
        output.UInt64(mark.Node);
        output.UInt64(mark.Incarnation);
        output.UInt64(mark.Attempt);
    }

    private static AttemptMark ReadMark(ref ByteReader input) => new(input.UInt64(), input.UInt64(), input.UInt64());

    private static void Write(ref ByteWriter output, StepResult step)
    {
        output.VarInt((ulong)step.Version);
        output.Block(step.Value.Span);
        output.Text(step.ContentType ?? "");
        output.VarInt(step.WrittenAt is { } written ? (ulong)Math.Max(1, written.ToUnixTimeMilliseconds()) : 0);
        output.VarInt((ulong)(step.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0));
        output.Text(step.Holder ?? "");
        output.VarInt((ulong)step.Waiters);
        WriteAll(ref output, step.Keys, static (ref names, name) => names.Block(name.Span));
    }

    private static StepResult ReadStep(ref ByteReader input) => new((long)input.VarInt())
    {
        Value = input.Block(int.MaxValue),
        ContentType = ReadOptional(ref input),
        WrittenAt = ReadTime(ref input),
        ExpiresAt = ReadTime(ref input),
        Holder = ReadOptional(ref input),
        Waiters = input.Count(int.MaxValue),
        Keys = ReadAll(ref input, ReadName),
    };

    private static ReadOnlyMemory<byte> ReadName(ref ByteReader input) => input.Block(StoreKey.BytesMax);

    private static string? ReadOptional(ref ByteReader input) => input.Text(TextBytesMax) is { Length: > 0 } text ? text : null;

    private static long ReadMillis(ref ByteReader input) => (long)Math.Min(input.VarInt(), ValueContent.LastMillis);

    private static DateTimeOffset? ReadTime(ref ByteReader input) =>
        ReadMillis(ref input) is > 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    private static void WriteAll<T>(ref ByteWriter output, IReadOnlyList<T> items, Writes<T> write)
    {
        output.VarInt((ulong)items.Count);
        for (int index = 0; index < items.Count; index++)
            write(ref output, items[index]);
    }

    private static ImmutableArray<T> ReadAll<T>(ref ByteReader input, Reads<T> read)
    {
        ImmutableArray<T>.Builder items = ImmutableArray.CreateBuilder<T>(input.Count(Math.Min(input.Left, ushort.MaxValue)));
        while (items.Count < items.Capacity && !input.Failed)
            items.Add(read(ref input));
        return items.DrainToImmutable();
    }
}
