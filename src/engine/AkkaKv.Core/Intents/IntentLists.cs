using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Intents;

/// <summary>The encodings of the commands in an intent, and of the keys in a decision record.</summary>
internal static class IntentLists
{
    public static CommandOperation[] ReadCommands(ref ByteReader input)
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

    public static void Write(ref ByteWriter output, IReadOnlyList<StoreKey> keys)
    {
        output.VarInt((ulong)keys.Count);
        for (int at = 0; at < keys.Count; at++)
            output.Block(keys[at].Span);
    }

    public static StoreKey[]? ReadKeys(ref ByteReader input)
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
