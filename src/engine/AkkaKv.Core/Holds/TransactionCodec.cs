using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Holds;

/// <summary>The encodings of replies, and of the lists in intents and decisions. Ordinary and strong keys share them.</summary>
public static class TransactionCodec
{
    private static readonly KeyEventKind?[] Changes = [null, KeyEventKind.Put, KeyEventKind.Update, KeyEventKind.Delete];

    // Most steps of a commit have this reply.
    private static readonly ReadOnlyMemory<byte> EmptyReply = BytesOf(TransactionReply.Empty);

    public static ReadOnlyMemory<byte> Encode(TransactionReply reply) => reply == TransactionReply.Empty ? EmptyReply : BytesOf(reply);

    private static ReadOnlyMemory<byte> BytesOf(TransactionReply reply)
    {
        var output = new ByteWriter(16 + (6 * reply.Results.Count) + (int)reply.Bytes);
        output.VarInt((ulong)reply.Results.Count);
        for (int at = 0; at < reply.Results.Count; at++)
        {
            CommandResult result = reply.Results[at];
            output.Block(result.Reply.Span);
            output.VarInt((ulong)Array.IndexOf(Changes, result.Change));
        }

        output.VarInt(reply.Version);
        output.VarInt((ulong)reply.Generation);
        output.VarInt(reply.HasBlockedClients ? 1UL : 0);
        output.VarInt(reply.DefersWaiters ? 1UL : 0);
        Write(ref output, reply.Targets);
        if (reply.NeedsRead)
            output.VarInt(1);
        return output.Written;
    }

    /// <returns>Null when the bytes are no reply.</returns>
    public static TransactionReply? DecodeReply(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Span.SequenceEqual(EmptyReply.Span))
            return TransactionReply.Empty;
        var input = new ByteReader(bytes);
        var results = new CommandResult[input.Count(input.Left / 2)];
        for (int index = 0; index < results.Length; index++)
            results[index] = new CommandResult(input.Block(int.MaxValue), Changes[input.Count(Changes.Length - 1)]);
        var reply = new TransactionReply(results, input.VarInt())
        {
            Generation = (long)input.VarInt(),
            HasBlockedClients = input.Count(1) == 1,
            DefersWaiters = input.Count(1) == 1,
            Targets = ReadKeys(ref input) ?? [],
            NeedsRead = input.Left > 0 && input.Count(1) == 1,
        };
        return input.IsComplete ? reply : null;
    }

    internal static void Write(ref ByteWriter output, IReadOnlyList<CommandOperation> commands)
    {
        output.VarInt((ulong)commands.Count);
        for (int at = 0; at < commands.Count; at++)
        {
            CommandOperation command = commands[at];
            output.VarInt((ulong)command.Parts.Length);
            foreach (byte[] part in command.Parts)
                output.Block(part);
            output.UInt64(command.Seed);
        }
    }

    internal static CommandOperation[] ReadCommands(ref ByteReader input)
    {
        var commands = new CommandOperation[input.Count(input.Left / sizeof(ulong))];
        for (int index = 0; index < commands.Length; index++)
        {
            var parts = new byte[input.Count(input.Left)][];
            for (int at = 0; at < parts.Length; at++)
                parts[at] = input.Block(int.MaxValue).ToArray();
            commands[index] = new CommandOperation(parts, IsResp3: false) { Seed = input.UInt64() };
        }

        return commands;
    }

    internal static void Write(ref ByteWriter output, IReadOnlyList<StoreKey> keys)
    {
        output.VarInt((ulong)keys.Count);
        for (int at = 0; at < keys.Count; at++)
            output.Block(keys[at].Span);
    }

    internal static StoreKey[]? ReadKeys(ref ByteReader input)
    {
        var keys = new StoreKey[input.Count(TransactionLimits.ListedKeysMax)];
        for (int index = 0; index < keys.Length; index++)
        {
            if (!StoreKey.TryRead(input.Block(StoreKey.BytesMax), out keys[index]!))
                return null;
        }

        return keys;
    }
}
