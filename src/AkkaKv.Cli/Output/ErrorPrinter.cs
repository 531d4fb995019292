using AkkaKv.Api;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Output;

/// <summary>Prints an error and what to do on standard error, and chooses the exit code.</summary>
internal sealed class ErrorPrinter(Terminal terminal, bool json)
{
    public int Print(KvError error, string? advice = null)
    {
        int code = CodeOf(error);
        if (json)
            terminal.Error.WriteLine(JsonText.LineOf(new { error = Fields(error), exitCode = code }));
        else if (error.LacksRoute)
            TextPrinter.ForError(terminal).WriteLine($"akkakv: {error.Detail} {advice}".TrimEnd(), Tone.Bad);
        else
            PrintText(error, advice ?? Advice(error));
        return code;
    }

    public static int CodeOf(KvError error)
    {
        if (error.Outcome == KvOutcome.Indeterminate)
            return ExitCode.Indeterminate;
        if (error.IsAccessDenied)
            return ExitCode.AccessDenied;
        return IsUnavailable(error.Code) ? ExitCode.Unavailable : ExitCode.Refused;
    }

    /// <summary>True for failures of the cluster, false for those of the request.</summary>
    public static bool IsUnavailable(KvErrorCode code) => code is KvErrorCode.NotEnoughReplicas or KvErrorCode.QuorumNotReached
        or KvErrorCode.IdsUnavailable or KvErrorCode.StoreReadOnly or KvErrorCode.Busy or KvErrorCode.NotReady or KvErrorCode.DataCorrupt
        or KvErrorCode.InsufficientStorage or KvErrorCode.NoCheckpoint;

    private static object Fields(KvError error) => new
    {
        code = error.Slug,
        detail = error.Detail,
        outcome = error.Outcome,
        retryable = error.Retryable,
        needed = error.Needed,
        got = error.Got,
        nodes = error.Nodes,
    };

    private void PrintText(KvError error, string advice)
    {
        var text = TextPrinter.ForError(terminal);
        text.WriteLine($"akkakv: {error.Slug}: {error.Detail}", Tone.Bad);
        if (error.Needed is { } needed)
        {
            string silent = error.Nodes is { Count: > 0 } nodes ? $"; without: {string.Join(", ", nodes)}" : "";
            text.WriteLine($"  needed {needed} replies, got {error.Got ?? 0}{silent}");
        }
        text.WriteLine("  " + advice);
    }

    private static string Advice(KvError error)
    {
        if (error.Outcome == KvOutcome.Indeterminate)
            return "The write may or may not have taken effect. Read the key before you write it again ('akkakv get KEY "
                + "--context-out FILE')";
        if (error.Code == KvErrorCode.Unauthenticated)
            return "Log in with 'akkakv login --user NAME', or give --token-file or --cert";
        if (error.Code == KvErrorCode.Forbidden)
            return "'akkakv whoami' shows your grants. An administrator changes them with 'akkakv role set' and 'akkakv user set'";
        if (error.Code == KvErrorCode.TooManySiblings)
            return "Resolve them with 'akkakv get KEY --all --context-out FILE', then 'akkakv put KEY VALUE --context @FILE'";
        if (error.Code == KvErrorCode.TooManyWriters)
            return "Nothing was changed. Delete the key and write it again once it is reaped, or use another key";
        if (error.Code == KvErrorCode.InvalidContext)
            return "Read the key again to get its own context: 'akkakv get KEY --context-out FILE'";
        if (error.Code is KvErrorCode.UpdateFailed or KvErrorCode.PreconditionFailed)
            return "Read the key and its context with 'akkakv get KEY --context-out FILE'";
        if (error is { Code: KvErrorCode.QuorumNotReached, Needed: null })
            return "Nothing was changed. Check that the endpoints are HTTP ports of nodes, and then the nodes with 'akkakv status'";
        if (IsUnavailable(error.Code))
            return "Nothing was changed. Check the nodes with 'akkakv status'. For get, put and delete, --r or --w require fewer replicas";
        return "Nothing was sent to a replica. Correct the request";
    }
}
