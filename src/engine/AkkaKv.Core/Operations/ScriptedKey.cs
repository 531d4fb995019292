using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Core.Operations;

/// <summary>Runs a script as one command of a <see cref="CommandRun"/>: all its changes stay, or none. See ADR 134.</summary>
internal sealed class ScriptedKey(KeyState state)
{
    /// <summary>A script with more commands needs a transaction.</summary>
    public const int CallsMax = 16;

    // The client's node has reserved no memory for the reply, and a larger one would need a message of its own.
    private const int ReplyBytesMax = 4000;

    private int _callsLeft;

    /// <summary>The commands of the latest script.</summary>
    public int Calls { get; private set; }

    /// <inheritdoc cref="KeyScriptResult.TimeShare"/>
    public double TimeShare { get; private set; }

    private KeyScriptCall Caller => field ??= Call;

    /// <param name="callsMax">What the shared write still has room for.</param>
    /// <returns>The reply of a <see cref="ScriptStep"/>.</returns>
    public Reply Run(KeyScriptRunner runner, Request step, int callsMax)
    {
        (StoredValue? before, bool wasChanged) = (state.Value, state.IsChanged);
        (Calls, _callsLeft) = (0, Math.Min(CallsMax, callsMax));
        (ReadOnlyMemory<byte> reply, TimeShare) = runner(ScriptStep.ProgramOf(step), Caller);
        if (reply.Length is > 0 and <= ReplyBytesMax)
            return ScriptStep.Pack(reply);
        state.Undo(before, wasChanged);
        return ScriptStep.Declined;
    }

    private ReadOnlyMemory<byte> Call(byte[][] parts, bool isResp3)
    {
        var operation = new CommandOperation(parts, isResp3);
        if (_callsLeft-- <= 0 || parts.Length > state.Work.PartsMax || operation.Command is not { IsInternal: false } command)
            throw RedisException.NeedsTransaction;
        Calls++;
        (state.Resp, state.ReadBytesMax) = (new RespVersion(isResp3), command.Writes ? null : CommandOperation.ReadBytesMax);
        return command.ApplyOrRefuse(state, operation.Request).Bytes;
    }
}
