namespace AkkaKv.Security.Users;

/// <summary>A stored user.</summary>
/// <param name="OldPassword">Works until <paramref name="OldPasswordEnd"/>, so that clients can change one after another.</param>
internal sealed record User(
    IReadOnlyList<string> Roles, PasswordHash? Password = null, PasswordHash? OldPassword = null, DateTimeOffset? OldPasswordEnd = null)
{
    public bool Accepts(PasswordHash? hash, DateTimeOffset now) =>
        hash is not null && (hash == Password || (hash == OldPassword && now < OldPasswordEnd));
}
