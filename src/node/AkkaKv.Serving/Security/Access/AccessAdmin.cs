using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Logins;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Access;

/// <summary>Changes users, roles, tokens and revocations. Each change needs a majority of the document's owners, and is audited.</summary>
public sealed class AccessAdmin
{
    // Each node reads it every second.
    private const int DocumentBytesMax = 512 << 10;

    private static readonly TimeSpan SetupLifetime = TimeSpan.FromDays(1);
    private static readonly TimeSpan LoginLifetime = TimeSpan.FromDays(30);
    private static readonly TimeSpan TokenLifetime = TimeSpan.FromDays(90);
    private static readonly Principal OwnProgram = new("program", [new Grant(Permissions.Users)]);

    private readonly AccessStore _store;
    private readonly PasswordChecker _passwords;
    private readonly Action<AuditEvent> _audit;
    private readonly TimeProvider _clock;
    private readonly int _bytesMax;

    internal AccessAdmin(AccessStore store, PasswordChecker passwords, AccessOptions options, TimeProvider clock)
    {
        (_store, _passwords, _audit, _clock) = (store, passwords, options.Audit, clock);

        // The other half is for revocations and for changes of existing users, which must not fail for lack of room.
        _bytesMax = Math.Min(DocumentBytesMax, options.ValueBytesMax / 2);
    }

    /// <summary>Creates the user <c>admin</c> while the cluster has no administrator with credentials.</summary>
    /// <param name="password">Its first password; null for a one-time token.</param>
    /// <param name="isReset">Does so even if there is an administrator.</param>
    /// <returns>The one-time token, if one was created.</returns>
    public async Task<KvResult<AccessChanged>> SetUpAsync(string? password, bool isReset)
    {
        if (await _store.RefreshAsync() is { } unread)
            return unread;
        if (!isReset && _store.Known is { Document.IsSetUp: true })
            return new AccessChanged();
        PasswordHash? hash = password is null ? null : await _passwords.HashAsync(password);
        DateTimeOffset now = _clock.GetUtcNow();
        var admin = new AccessChange(AccessAction.SetUser, AccessDocument.Admin) { Roles = [AccessDocument.Admin], Password = password };
        (Token token, string text) = Token.Create(admin.Name, TokenKind.Setup, now + SetupLifetime);
        bool isNeeded = false;
        KvError? error = await _store.ChangeAsync(present =>
        {
            isNeeded = isReset || !present.Document.IsSetUp;
            AccessDocument edited = present.Document.SetUser(admin, hash, now).Value;
            return !isNeeded ? present.Document : hash is null ? edited.AddToken(token) : edited.EndSetup();
        });
        if (error is not null)
            return error;
        if (isNeeded)
            _audit(new AuditEvent(new("node", null), null, isReset ? "reset admin" : "set up", $"{admin}") { IsAdministrative = true });
        return isNeeded && hash is null ? ResultOf(token, text) : new AccessChanged();
    }

    /// <summary>Exchanges a password or the one-time token for a token.</summary>
    /// <param name="caller">A login of the same <see cref="AccessControl"/>.</param>
    public async Task<KvResult<AccessChanged>> ExchangeAsync(ILogin caller, RequestSource source)
    {
        var request = new AuditEvent(source, caller.Principal?.Name, "login", "");
        ICredential credential = ((Login)caller).Credential;
        bool isSetup = credential is TokenCredential { IsOneTime: true };
        if (request.User is null)
            return Refuse(request, AccessErrors.Ended);

        // Otherwise a stolen token could renew itself, and a certificate could outlive its revocation.
        if (!isSetup && credential is not PasswordCredential)
            return Refuse(request, new(KvErrorCode.Forbidden, "A login takes a password or the one-time token. Use others directly."));
        (Token token, string text) = Token.Create(
            isSetup ? AccessDocument.Admin : request.User, TokenKind.Login, _clock.GetUtcNow() + LoginLifetime);
        return await CommitAsync(caller, request with { IsAdministrative = isSetup }, ResultOf(token, text), (document, _) =>
        {
            if (credential is not PasswordCredential password)
                return document.EndSetup().AddToken(token);
            return password.IsNewestIn(document) ? Bounded(document, document.AddToken(token)) : AccessErrors.Ended;
        });
    }

    /// <summary>Makes a change if the caller may make it.</summary>
    /// <param name="caller">A login of the same <see cref="AccessControl"/>.</param>
    public async Task<KvResult<AccessChanged>> ChangeAsync(ILogin caller, AccessChange change, RequestSource source)
    {
        Principal? principal = caller.Principal;
        var request = new AuditEvent(source, principal?.Name, EnumText.Of(change.Action), "");
        if (principal is null)
            return Refuse(request, AccessErrors.Ended);
        if (!MayMake(principal, change, _store.Known!.Document))
            return Refuse(request, AccessErrors.Forbidden(principal, Permissions.Users));
        if (ChangeSyntax.FaultOf(change) is { } fault)
            return Refuse(request, DocumentEdits.Refused(fault));

        PasswordHash? hash = change.Password is null ? null : await _passwords.HashAsync(change.Password);
        DateTimeOffset now = _clock.GetUtcNow();
        TimeSpan lifetime = change.ValidSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : TokenLifetime;
        (Token token, string text) = Token.Create(change.Name, TokenKind.Api, now + lifetime);
        AccessChanged result = change.Action == AccessAction.CreateToken ? ResultOf(token, text) : new AccessChanged();
        request = request with { Detail = $"{change}", IsAdministrative = principal.Has(Permissions.Users) };
        return await CommitAsync(caller, request, result, (document, user) => change.Action switch
        {
            _ when !MayMake(user, change, document) => AccessErrors.Forbidden(user, Permissions.Users),
            AccessAction.SetUser when document.Users.ContainsKey(change.Name) => document.SetUser(change, hash, now),
            AccessAction.SetUser => Bounded(document, document.SetUser(change, hash, now)),
            AccessAction.RemoveUser => document.RemoveUser(change.Name, now),
            AccessAction.SetRole => Bounded(document, document.SetRole(change.Name, change.Grants!)),
            AccessAction.RemoveRole => document.RemoveRole(change.Name),
            AccessAction.CreateToken => Bounded(document, document.AddToken(token)),
            AccessAction.RevokeToken => document.RevokeToken(change.Name),
            AccessAction.RevokeCertificate => document with { Revoked = document.Revoked.Add(AccessDocument.SerialOf(change.Name)) },
            _ => DocumentEdits.Refused($"The action must be one of {string.Join(", ", EnumText.All<AccessAction>())}."),
        });
    }

    /// <summary>Adds the revocations of a backup. A new cluster also takes its users, roles and tokens.</summary>
    /// <param name="caller">A login of the same <see cref="AccessControl"/>; null for the program in which the node runs.</param>
    /// <param name="backup">The value of the users' key in the backup.</param>
    internal async Task<KvResult<AccessRestored>> RestoreAsync(ILogin? caller, ReadOnlyMemory<byte> backup, RequestSource source)
    {
        var request = new AuditEvent(source, caller?.Principal?.Name, "restore", "");
        if (!DocumentRestore.Read(backup.Span).TryGetValue(out AccessDocument? saved, out KvError? unread))
            return Refuse(request, unread);
        string? whyKept = null;
        request = request with { Detail = $"revision {saved.Revision} of the users {saved.Id}", IsAdministrative = true };
        KvResult<AccessChanged> result = await CommitAsync(caller, request, new AccessChanged(), (document, user) =>
        {
            if (!user.Has(Permissions.Users))
                return AccessErrors.Forbidden(user, Permissions.Users);
            whyKept = DocumentRestore.WhyKept(document, saved);
            return (whyKept is null ? document.WithUsersOf(saved) : document).WithRevocationsOf(saved);
        });
        string detail = whyKept is null
            ? $"Restored {saved.Users.Count} users with their roles, tokens and revocations. Repeat all revocations since the backup."
            : $"Restored the revoked certificates. The cluster keeps its users, roles and tokens, because {whyKept}.";
        return result.Error is { } error ? error : new AccessRestored(whyKept is null, detail);
    }

    // The caller is checked against the revision that it changes, so a revoked administrator cannot use a node that is behind.
    private async Task<KvResult<AccessChanged>> CommitAsync(
        ILogin? caller, AuditEvent request, AccessChanged result, Func<AccessDocument, Principal, KvResult<AccessDocument>> edit)
    {
        KvError? error = await _store.ChangeAsync(present =>
        {
            DateTimeOffset now = _clock.GetUtcNow();
            if ((caller is null ? OwnProgram : ((Login)caller).Credential.PrincipalIn(present, now)) is not { } user)
                return AccessErrors.Ended;
            if (!edit(present.Document.WithoutExpiredTokens(now), user).TryGetValue(out AccessDocument? edited, out KvError? refusal))
                return refusal;
            return new AccessSnapshot(edited).HasAdministrator
                ? (user.Has(Permissions.Users) ? edited.EndSetup() : edited)
                : DocumentEdits.Refused("After this change no user could manage the users. Give the role admin to another user first.");
        });
        if (error is { Outcome: KvOutcome.NotAttempted })
            return Refuse(request, error);
        string made = result.Token is null ? "" : $" (token {result.Token.Id})";
        _audit(request with { Detail = $"{request.Detail}{made}{(error is null ? "" : "; the outcome is unknown")}".TrimStart() });
        return error is null ? result : error;
    }

    private KvError Refuse(AuditEvent request, KvError error)
    {
        _audit(request with { Detail = error.Detail, IsRefusal = true });
        return error;
    }

    private static bool MayMake(Principal user, AccessChange change, AccessDocument document) => user.Has(Permissions.Users)
        || (change.Action == AccessAction.RevokeToken && document.Tokens.Exists(own => (own.Id, own.User) == (change.Name, user.Name)));

    private KvResult<AccessDocument> Bounded(AccessDocument before, KvResult<AccessDocument> edited) =>
        edited.ValueOrDefault?.Encode().Length is { } bytes && bytes > _bytesMax && bytes > before.Encode().Length
            ? DocumentEdits.Refused($"Users, roles and tokens would exceed {_bytesMax >> 10} KiB. Remove unused ones first.")
            : edited;

    private static AccessChanged ResultOf(Token token, string text) => new(new TokenSummary(token.Id, token.User, token.ExpiresAt), text);
}
