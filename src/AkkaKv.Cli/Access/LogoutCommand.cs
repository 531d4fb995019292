using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;

namespace AkkaKv.Cli.Access;

/// <summary><c>akkakv logout</c>: uses only the profile's own endpoints and credentials.</summary>
internal sealed class LogoutCommand(Terminal terminal, ConnectionFlags connection)
{
    private const string LocalAdvice = "delete only the profile with 'akkakv logout --local'";

    private readonly Option<bool> _local = new("--local") { Description = "Only deletes the profile. Its token stays valid." };

    /// <summary>Refuses to give up the token of the first login while no administrator has a password.</summary>
    public static async Task RefuseLockoutAsync(
        ConnectionFlags connection, Profile? profile, string alternative, CancellationToken cancellation)
    {
        if (profile is not { IsFirstLogin: true })
            return;
        using AkkaKvClient client = connection.Connect(profile.ToOptions());
        KvResult<AccessSummary> summary = await client.Access.SummaryAsync(cancellation);
        if (summary.Error is { IsAccessDenied: false } error)
            throw Kept(error, alternative);
        if (summary.ValueOrDefault?.Users.Any(static user => user.HasPassword && user.Roles.Contains("admin")) == false)
        {
            throw new UsageException("no administrator has a password, so this profile may be the only login. "
                + $"Run 'akkakv user set admin --password' first, or {alternative}");
        }
    }

    public Command Build() =>
        new Verb("logout", "Revokes the token that 'akkakv login' created, and deletes the profile.", RunAsync) { _local };

    private static AkkaKvException Kept(KvError error, string alternative) =>
        new(error with { Detail = $"{error.Detail} The profile is kept. Retry, or {alternative}." });

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        ProfileFile file = connection.ProfileOf(parse);
        if (!File.Exists(file.Location))
            return terminal.Fail(ExitCode.NotFound, $"there is no profile '{file.Name}'. Check --profile");
        bool revoked = !parse.GetValue(_local) && await RevokeAsync(file.Read(), cancellation);
        File.Delete(file.Location);
        string effect = revoked ? "Its token is no longer valid." : "Its credentials were not revoked.";
        connection.PrintResult(parse, new { profile = file.Name, revoked }, $"Deleted the profile '{file.Name}'. {effect}");
        return ExitCode.Ok;
    }

    private async Task<bool> RevokeAsync(Profile? profile, CancellationToken cancellation)
    {
        if (profile?.OwnTokenId is not { } id)
            return false;
        await RefuseLockoutAsync(connection, profile, LocalAdvice, cancellation);
        using AkkaKvClient client = connection.Connect(profile.ToOptions());
        KvError? error = (await client.Access.ChangeAsync(new AccessChange(AccessAction.RevokeToken, id), cancellation)).Error;
        return error is null or { Code: KvErrorCode.Unauthenticated } ? true : throw Kept(error, LocalAdvice);
    }
}
