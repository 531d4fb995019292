using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Tests.Upgrades;

/// <summary>Writes an intent as the last release without logs did. The product only reads them.</summary>
internal static class ReleasedIntents
{
    public static ReadOnlyMemory<byte> Encode(Intent intent)
    {
        var output = new ByteWriter(capacity: 64);
        output.Byte(1);
        output.VarInt((intent.Grows ? 1UL : 0) | (intent.Draft.IsEmpty ? 0 : 2UL));
        output.VarInt((ulong)intent.NowMillis);
        output.UInt64(intent.Decision.Record);
        output.VarInt(intent.Decision.Sequence);
        output.Block(intent.Basis.Span);
        output.VarInt((ulong)intent.Commands.Count);
        foreach (CommandOperation command in intent.Commands)
        {
            output.VarInt((ulong)command.Parts.Length);
            foreach (byte[] part in command.Parts)
                output.Block(part);
            output.UInt64(command.Seed);
        }

        if (!intent.Draft.IsEmpty)
            output.Block(intent.Draft.Span);
        return output.Written;
    }
}
