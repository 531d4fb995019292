using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The internal command that carries a script on one key to its leader. See ADR 134.</summary>
/// <remarks>Its reply is a string with the script's reply, or null when the script needs a transaction.</remarks>
internal static class ScriptStep
{
    public const string Name = "kv.eval";

    private static readonly byte[] NameBytes = "kv.eval"u8.ToArray();

    /// <summary>By itself it declines. Only a leader with an interpreter runs the script.</summary>
    public static KeyCommand[] All => [KeyCommand.Write(Name, 3, static (_, _) => Declined) with { IsInternal = true }];

    public static Reply Declined => default(RespVersion).Null;

    public static Request RequestOf(byte[] key, byte[] program) => new(NameBytes, key, program) { Name = Name };

    public static byte[] ProgramOf(Request request) => request[2];

    public static Reply Pack(ReadOnlyMemory<byte> ofScript) => Reply.Bulk(ofScript);

    /// <returns>The script's reply; none when the step has had no effect.</returns>
    public static Reply Unpack(Reply ofStep) => ofStep.IsNull || ofStep.IsError ? Reply.None : new Reply(ofStep.Content);
}
