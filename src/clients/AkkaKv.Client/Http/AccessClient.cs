using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>The cluster's users, roles, tokens and revocations, through the next endpoint in turn.</summary>
public sealed class AccessClient
{
    /// <summary>A node may hash a password and then wait for a majority, so one attempt may use the whole deadline.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(20);

    private readonly RequestSender _sender;
    private readonly TimeProvider _time;

    internal AccessClient(RequestSender sender, TimeProvider time) => (_sender, _time) = (sender, time);

    /// <summary>Lists them without secrets. Needs <see cref="Permissions.Users"/>.</summary>
    public ValueTask<KvResult<AccessSummary>> SummaryAsync(CancellationToken cancellationToken = default) =>
        SendAsync(Get("/security"), AccessJson.Default.AccessSummary, cancellationToken);

    /// <summary>The client's own user and grants.</summary>
    public ValueTask<KvResult<NamedGrants>> WhoAmIAsync(CancellationToken cancellationToken = default) =>
        SendAsync(Get("/security/whoami"), AccessJson.Default.NamedGrants, cancellationToken);

    /// <summary>Makes one change, and does not repeat it after an unknown outcome. Needs <see cref="Permissions.Users"/>.</summary>
    /// <returns>An invalid change is <see cref="KvErrorCode.ChangeRefused"/>.</returns>
    public ValueTask<KvResult<AccessChanged>> ChangeAsync(AccessChange change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        CallShape shape = Post("/security", JsonSerializer.SerializeToUtf8Bytes(change, AccessJson.Default.AccessChange));
        return SendAsync(shape, AccessJson.Default.AccessChanged, cancellationToken);
    }

    /// <summary>Exchanges the client's password, or the one-time token, for a new token. The client keeps its credentials.</summary>
    /// <returns>With another token or a certificate, <see cref="KvErrorCode.Forbidden"/>.</returns>
    public ValueTask<KvResult<AccessChanged>> LoginAsync(CancellationToken cancellationToken = default) =>
        SendAsync(Post("/security/login", []), AccessJson.Default.AccessChanged, cancellationToken);

    /// <summary>Sends the users' document of a backup. Needs <see cref="Permissions.Users"/>.</summary>
    internal ValueTask<KvResult<AccessRestored>> RestoreAsync(byte[] document, CancellationToken cancellationToken) =>
        SendAsync(Post("/security/restore", document), AccessJson.Default.AccessRestored, cancellationToken);

    private static CallShape Get(string path) => new(HttpMethod.Get, path, IsRead: true, [HttpStatusCode.OK], CallTimeout);

    private static CallShape Post(string path, byte[] body) => new(HttpMethod.Post, path, IsRead: false, [HttpStatusCode.OK], CallTimeout)
    {
        Body = body,
        ContentType = "application/json",
        HasSecret = true,
    };

    private async ValueTask<KvResult<T>> SendAsync<T>(CallShape shape, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class => AnswerReader.Read(
            await _sender.SendAsync(shape, new Deadline(CallTimeout, _time), cancellationToken).ConfigureAwait(false), type, shape.IsRead);
}
