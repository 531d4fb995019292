namespace AkkaKv.Api;

/// <summary>Runs one command of a script on the script's key, and returns its reply.</summary>
/// <remarks>Its exceptions end the script.</remarks>
internal delegate ReadOnlyMemory<byte> KeyScriptCall(byte[][] parts, bool isResp3);

/// <summary>Runs a script within a handler of its key's leader. It never waits, and has no effect but by its calls.</summary>
/// <param name="program">The script's hash, its arguments, and the grants of its user.</param>
/// <param name="call">Runs its commands.</param>
internal delegate KeyScriptResult KeyScriptRunner(byte[] program, KeyScriptCall call);

/// <param name="Reply">Empty when the script needs a transaction. Its changes are then undone.</param>
/// <param name="TimeShare">The part that it has used of the time for which a script may keep an event loop.</param>
internal readonly record struct KeyScriptResult(ReadOnlyMemory<byte> Reply, double TimeShare);

/// <summary>The place of a node's interpreter. The core has none of its own, and starts before the port of Redis opens.</summary>
internal sealed class KeyScripts
{
    /// <summary>Null on a node that runs no client's code on its event loops.</summary>
    public KeyScriptRunner? Runner { get; set; }
}
