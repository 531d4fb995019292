using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Logins;

namespace AkkaKv.Security.Access;

/// <summary>A credential, checked against the newest users that the node knows.</summary>
internal sealed class Login(ICredential credential, AccessStore store, TimeProvider clock) : ILogin
{
    public ICredential Credential => credential;

    public Principal? Principal => credential.PrincipalIn(store.Known!, clock.GetUtcNow());
}
