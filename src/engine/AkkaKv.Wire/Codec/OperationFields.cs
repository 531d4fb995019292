using AkkaKv.Core.Operations;

namespace AkkaKv.Wire.Codec;

/// <summary>The commands and writes in a leader's tasks, between the protocol's records and the wire's.</summary>
internal static class OperationFields
{
    public static void PackParts(ref PackedWriter writer, CommandOperation command)
    {
        foreach (byte[] part in command.Parts)
            writer.Block(part);
        writer.Flag(command.IsResp3);
    }

    /// <param name="count">The number of its parts, which the caller has read.</param>
    public static CommandOperation UnpackCommand(ref PackedReader reader, int count)
    {
        var parts = new byte[count][];
        for (int at = 0; at < parts.Length; at++)
            parts[at] = at == 0 ? reader.CommandName() : reader.Bytes();
        return new CommandOperation(parts, reader.Flag());
    }

    public static V1.WriteOperation ToProto(WriteOperation write)
    {
        var proto = new V1.WriteOperation { Content = GatewayMessages.ToProto(write.Content), Requires = (uint)write.Requires };
        Fields.AddVector(write.Context, proto.Context);
        return proto;
    }

    public static WriteOperation FromProto(V1.WriteOperation? write)
    {
        Fields.Require(write?.Content is not null, "an operation is complete", "none");
        var requires = (WriteRequirement)Fields.IntOf(write.Requires, 0, (int)WriteRequirement.Read, "a requirement is known");
        return new WriteOperation(GatewayMessages.FromProto(write.Content), Fields.VectorOf(write.Context), requires);
    }

    public static V1.CommandOperation ToProto(CommandOperation command) =>
        new() { IsResp3 = command.IsResp3, Parts = { command.Parts.Select(static part => Fields.Opaque(part)) } };

    public static CommandOperation FromProto(V1.CommandOperation command)
    {
        Fields.Require(command.Parts.Count > 0, "a command has a name; parts", command.Parts.Count);
        return new CommandOperation([.. command.Parts.Select(static part => part.ToByteArray())], command.IsResp3);
    }
}
