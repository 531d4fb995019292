using System.Runtime.InteropServices;
using System.Security.Cryptography;
using AkkaKv.Api;

namespace AkkaKv.Listeners.Connections;

/// <summary>The last login of an HTTP connection, which saves its further requests the hash of their secret.</summary>
/// <param name="accepted">Its Authorization header; empty for the connection's certificate.</param>
/// <param name="login">The login.</param>
internal sealed class ConnectionLogin(string accepted, ILogin login)
{
    public bool HasEnded => login.Principal is null;

    /// <summary>The login, if it was for this header and is still valid.</summary>
    public ILogin? For(string header) => IsSame(header) && !HasEnded ? login : null;

    // The web server reuses the string of a repeated header. A proxy sends the requests of many users on one connection.
    private bool IsSame(string header) => ReferenceEquals(header, accepted)
        || CryptographicOperations.FixedTimeEquals(MemoryMarshal.AsBytes(header.AsSpan()), MemoryMarshal.AsBytes(accepted.AsSpan()));
}
