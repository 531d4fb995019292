using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary><c>akkakv lock</c>: runs a program while it holds a lock.</summary>
internal sealed class LockCommand(Terminal terminal, ConnectionFlags connection)
{
    private const string TokenVariable = "AKKAKV_FENCING_TOKEN";

    private readonly Argument<string> _name = new("NAME") { Description = "The lock." };

    private readonly Argument<string[]> _program = new("PROGRAM")
    {
        Description = $"The program and its arguments, after --. It gets the fencing token in {TokenVariable}.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string> _bucket = new("--bucket", "-b")
    {
        Description = "A strong bucket.",
        HelpName = "NAME",
        DefaultValueFactory = _ => StrongBuckets.Locks,
    };

    private readonly Option<TimeSpan?> _lease =
        DurationOption.Of("--lease", "How long the lock outlives this command if it dies. Default: 15s.");
    private readonly Option<TimeSpan?> _wait = new("--wait")
    {
        Description = "Give up after this time; 0s tries once. Default: never.",
        HelpName = "DURATION",
        CustomParser = DurationOption.ParseWait,
    };
    private readonly Option<bool> _passCredentials =
        CheckedOption.Flag("--pass-credentials", $"The program also inherits {string.Join(", ", SecurityFlags.LoginVariables)}.");

    public Command Build() => new Verb(
        "lock", "Runs a program under a lock, and kills it if the lock is lost. Exits with the program's code.", RunAsync)
    {
        _name, _program, _bucket, _lease, _wait, _passCredentials,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        if (parse.Tokens.SkipWhile(static token => token.Type != TokenType.DoubleDash).Count() - 1 > parse.GetValue(_program)!.Length)
            throw new UsageException("the name of the lock must come before --, as in 'akkakv lock report -- ./report.sh'");
        var options = new LockOptions
        {
            Lease = parse.GetValue(_lease) ?? new LockOptions().Lease,
            Wait = parse.GetValue(_wait),
            OnWaiting = reason => terminal.Error.WriteLine($"akkakv: waiting. {reason}"),
        };
        using var client = connection.Connect(parse);
        KvResult<HeldLock> result = await client.StrongBucket(parse.GetRequiredValue(_bucket), terminal.Time)
            .LockAsync(parse.GetRequiredValue(_name), options, cancellation);
        if (result.Error is { } error)
        {
            await terminal.Error.PrintLineAsync($"akkakv: the program was not started. {error.Detail}");
            return error.Code == KvErrorCode.PreconditionFailed ? ExitCode.Conflict
                : error.IsAccessDenied ? ExitCode.AccessDenied
                : error.Retryable || error.Code == KvErrorCode.NotReady ? ExitCode.Unavailable : ExitCode.Refused;
        }

        await using HeldLock held = result.Value;
        int? code = await RunProgramAsync(parse, held, cancellation);
        if (code is null && held.RenewalError is { IsAccessDenied: true } denied)
            await terminal.Error.PrintLineAsync($"akkakv: the lease's renewal was refused, so the program was stopped. {denied.Detail}");
        else if (code is null)
            await terminal.Error.PrintLineAsync("akkakv: the lease was not renewed in time, so the program was stopped. Check its work.");
        else if (await held.ReleaseAsync() is { } unreleased)
            await terminal.Error.PrintLineAsync($"akkakv: the lock may be held until its lease ends. {unreleased.Detail}");
        return code ?? ExitCode.LockLost;
    }

    /// <returns>Null when the lock was lost.</returns>
    private async Task<int?> RunProgramAsync(ParseResult parse, HeldLock held, CancellationToken interrupted)
    {
        IReadOnlyList<string> hidden = parse.GetValue(_passCredentials) ? [] : SecurityFlags.LoginVariables;
        if (!ChildProgram.HasWatchdog)
            await terminal.Error.PrintLineAsync("akkakv: there is no /bin/sh, so the program continues if this command is killed.");
        using var program = new ChildProgram(parse.GetRequiredValue(_program), TokenVariable, $"{held.FencingToken}", hidden);
        Task<int> exit = program.WaitAsync(terminal.Time, interrupted, held.Lost);
        await ((Task)exit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (held.IsHeld)
            return await exit;
        await program.KillAsync();
        return null;
    }
}
