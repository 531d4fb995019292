using System.Text.RegularExpressions;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Security.Users;

/// <summary>The rules for a change that do not depend on the existing users.</summary>
public static partial class ChangeSyntax
{
    /// <summary>The form of a password, for error messages.</summary>
    public const string PasswordForm = $"12 to 256 characters that do not begin with {Token.Prefix}, without control characters";

    internal const int SecretCharsMax = 256;

    private const int ItemsMax = 64;
    private const long ValidSecondsMax = 3650L * 24 * 3600;

    public static bool IsPassword(string text) =>
        text.Length is >= 12 and <= SecretCharsMax && StrictText.IsName(text) && !Token.IsToken(text);

    /// <summary>Null for a well-formed change. The text quotes no name, which may be a secret in the wrong place.</summary>
    internal static string? FaultOf(AccessChange change) => change switch
    {
        { Action: not AccessAction.SetUser } and ({ Password: not null } or { Roles: not null }) =>
            "Only set-user takes a password or roles.",
        { Action: not AccessAction.SetRole, Grants: not null } => "Only set-role takes grants.",
        { Action: AccessAction.SetRole, Grants: null } => "A role must have a list of grants.",
        { Action: not AccessAction.CreateToken, Password: null, ValidSeconds: not null } =>
            "Only a new token or a new password takes a time.",
        { ValidSeconds: < 1 or > ValidSecondsMax } => $"The time must be 1 second to 3650 days; found {change.ValidSeconds} seconds.",
        { Action: AccessAction.RevokeCertificate } =>
            Serial().IsMatch(change.Name) ? null : "A serial number must be hexadecimal, as 'akkakv cert show' prints it.",
        _ when (change.Roles ?? []).Append(change.Name).Any(static name => name is null || !Name().IsMatch(name)) =>
            "A name or an id must be 1 to 64 of the characters a-z A-Z 0-9 . _ @ -, and begin with a letter or a digit.",
        { Password: { } password } when !IsPassword(password) => $"A password must be {PasswordForm}.",
        { Roles.Count: > ItemsMax } or { Grants.Count: > ItemsMax } => $"A list must have at most {ItemsMax} roles or grants.",
        _ => change.Grants?.Where(static text => text is null || !Grant.TryParse(text, out _))
            .Select(static text => $"A grant must be {Grant.Form}; found \"{text}\".").FirstOrDefault(),
    };

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9._@-]{0,63}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Name();

    [GeneratedRegex(@"^[0-9a-fA-F][0-9a-fA-F:]{0,63}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Serial();
}
