using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Logins;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Access;

/// <summary>Checks credentials against the node's copy of the cluster's users. See ADR 62.</summary>
public sealed class AccessControl : IAccessControl
{
    // Redis clients send this name when they have only a secret.
    private const string DefaultUser = "default";

    private readonly TimeProvider _clock;
    private readonly AccessCopy _copy;
    private readonly AccessStore _store;
    private readonly PasswordChecker _passwords;
    private readonly AttemptLimiter _failures;

    /// <summary>Reads <see cref="AccessOptions.CopyFile"/>. It does not call the store yet.</summary>
    public AccessControl(AccessOptions options, IStrongStore store, TimeProvider clock)
    {
        (Options, _clock) = (options, clock);
        _copy = new AccessCopy(options.CopyFile);
        _store = new AccessStore(store, _copy.Load(), options.ClusterId, clock);
        _passwords = new PasswordChecker(options.PasswordIterations, clock);
        _failures = new AttemptLimiter(burst: 10, TimeSpan.FromSeconds(1), clock);
        Admin = new AccessAdmin(_store, _passwords, options, clock);
        options.Certificates?.IsRevoked = serial => _store.Known?.Document.Revoked.Contains(AccessDocument.SerialOf(serial)) == true;
    }

    public AccessOptions Options { get; }

    public AccessAdmin Admin { get; }

    public bool RequiresLogin => Options.RequiresLogin;

    /// <summary>The node knows the users, from the cluster or from its file.</summary>
    public bool IsLoaded => _store.Known is not null;

    public AccessSummary Known => _store.Known?.Summarize() ?? new AccessSummary([], [], [], []);

    /// <summary>Reads the users from the cluster. After an error the node keeps those that it knows.</summary>
    public Task<KvError?> RefreshAsync() => _store.RefreshAsync();

    /// <summary>Writes <see cref="AccessOptions.CopyFile"/> if the users have changed. One caller at a time.</summary>
    /// <returns>Null, or a warning for the operator.</returns>
    public string? SaveCopy() => _copy.Save(_store.Known);

    public void Audit(AuditEvent entry) => Options.Audit(entry);

    public async ValueTask<KvResult<ILogin>> LoginAsync(
        string? user, string secret, RequestSource source, CancellationToken cancellationToken)
    {
        if (_store.Known is not { } known)
            return AccessErrors.NotLoaded;
        user ??= DefaultUser;
        KvResult<ILogin> result = await CheckAsync(known, user, secret, source);
        if (result.IsSuccess)
            return result;

        // The credentials may have been created through another node a moment ago. A client that leaves is still audited.
        Task pause = _failures.TryTake(AttemptLimiter.BucketOf(source.Address))
            ? RefreshAsync().WaitAsync(cancellationToken)
            : Task.Delay(Options.FailureDelay, _clock, cancellationToken);
        await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_store.Known != known)
            result = await CheckAsync(_store.Known, user, secret, source);

        // An unknown name may be a password in the wrong field.
        return Audited(result, source, known.PrincipalOf(user) is null ? "login" : $"login as {user}");
    }

    public KvResult<ILogin> Login(X509Certificate2 certificate, RequestSource source) =>
        IsLoaded ? Audited(Check(certificate), source, $"login with certificate {certificate.SerialNumber}") : AccessErrors.NotLoaded;

    private async ValueTask<KvResult<ILogin>> CheckAsync(AccessSnapshot known, string user, string secret, RequestSource source)
    {
        if (!IsPlausible(user) || !IsPlausible(secret))
            return AccessErrors.WrongPassword;
        if (Token.IsToken(secret))
        {
            return known.TokenOf(Token.HashOf(secret)) is { } token && (user == DefaultUser || user == token.User)
                ? LoginOf(new TokenCredential(token), () => $"The token {token.Id} has expired, or ended with a password. Replace it.")
                : AccessErrors.WrongToken;
        }

        if (!_passwords.TryCheck(user, known.Document.Users.GetValueOrDefault(user), secret, source.Address, out var match))
            return AccessErrors.TooManyLogins;
        return await match is { } hash
            ? LoginOf(new PasswordCredential(user, hash), static () => AccessErrors.WrongPassword.Detail)
            : AccessErrors.WrongPassword;
    }

    private KvResult<ILogin> Check(X509Certificate2 certificate)
    {
        if (Options.Certificates is not { Generation: var generation } trusted)
            return AccessErrors.Unauthenticated("This node trusts no authority of client certificates. Send a token or a password.");
        if (trusted.Validate(certificate) is { } reason)
            return AccessErrors.Unauthenticated(reason);
        var credential = new CertificateCredential(certificate, trusted, generation);
        return LoginOf(credential, () => credential.RefusalIn(_store.Known!));
    }

    private KvResult<ILogin> LoginOf(ICredential credential, Func<string> refusal) =>
        new Login(credential, _store, _clock) is { Principal: not null } login ? login : AccessErrors.Unauthenticated(refusal());

    private KvResult<ILogin> Audited(KvResult<ILogin> result, RequestSource source, string action)
    {
        if (result.Error is { } error)
            Audit(new AuditEvent(source, User: null, action, error.Detail) { IsRefusal = true });
        return result;
    }

    private static bool IsPlausible(string text) => text.Length <= ChangeSyntax.SecretCharsMax && StrictText.IsName(text);
}
