using AkkaKv.Api;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Access;

/// <summary>The refusals of logins and of requests.</summary>
public static class AccessErrors
{
    public static KvError NoCredentials { get; } =
        Unauthenticated("The request has no credentials. Send a token, a password or a client certificate; see 'akkakv login'.");

    public static KvError Ended { get; } = Unauthenticated("The credentials have expired, changed or been revoked. Log in again.");

    public static KvError TurnedOff { get; } = new(
        KvErrorCode.ChangeRefused, "This node has no users, because authentication is off. See docs/operating/security.md to turn it on.");

    internal static KvError WrongPassword { get; } = Unauthenticated("The user or the password is wrong. Check both.");

    internal static KvError WrongToken { get; } =
        Unauthenticated("The token is unknown, revoked, used up, or another user's. Log in again, or create a new token.");

    internal static KvError TooManyLogins { get; } = new(
        KvErrorCode.Busy,
        "The password was not checked, because too many logins have failed or are waiting. Retry in 5 seconds, or use a token.",
        Retryable: true);

    internal static KvError NotLoaded { get; } = new(
        KvErrorCode.NotReady,
        "The node has not loaded the users yet, so it cannot check credentials. It must be a member and reach the others. Retry.",
        Retryable: true);

    public static KvError Unauthenticated(string text) => new(KvErrorCode.Unauthenticated, text);

    /// <param name="bucket">Null when the request concerns no bucket, or all of them.</param>
    public static KvError Forbidden(Principal user, Permissions needed, string? bucket = null) => new(
        KvErrorCode.Forbidden,
        bucket == Principal.ReservedBucket
            ? $"The bucket {bucket} is reserved for the cluster's users. Choose another name."
            : $"The request needs {new Grant(needed, bucket)}, and the roles of {user.Name} do not cover it. See 'akkakv whoami'.");
}
