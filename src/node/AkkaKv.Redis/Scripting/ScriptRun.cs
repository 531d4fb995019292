using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Scripting;

/// <summary>One run of a script, and its access to the node.</summary>
internal sealed record ScriptRun(Script Script, byte[][] Keys, byte[][] Arguments, RespVersion Resp)
{
    /// <summary>Runs a command. The script can catch an error reply. An exception ends the run with it.</summary>
    public required Func<Request, RespVersion, ValueTask<Reply>> Call { get; init; }

    /// <summary>The same for a command whose reply matters only if it is an error.</summary>
    public Func<Request, RespVersion, ValueTask<Reply>> CallUnread { get => field ?? Call; init; }

    /// <summary>Whether the user may run a command; null for an unknown command.</summary>
    public required Func<Request, bool?> Allows { get; init; }
}
