using System.Net.Security;
using System.Security.Authentication;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Cli.Bench;

/// <summary>The credentials and certificates of a measurement. Their files are read once.</summary>
internal sealed record BenchSecurity(Credentials? Credentials, SslClientAuthenticationOptions Tls)
{
    public static BenchSecurity Read(ClientSecurityOptions options, IEnumerable<Uri> endpoints) => UsageException.Guard(() =>
    {
        Credentials? credentials = TlsFiles.ReadText(options.TokenFile) is { } token ? Credentials.FromToken(token) : options.Credentials;
        if (credentials is not null && endpoints.Select(options.PlaintextRefusalOf).OfType<string>().FirstOrDefault() is { } refusal)
            throw new UsageException(refusal);
        return new BenchSecurity(credentials, TlsFiles.Read(options).Parse(options));
    });

    /// <exception cref="AkkaKvException">The handshake was refused, which ends the measurement.</exception>
    public void Handshake(SslStream stream, Uri url)
    {
        try
        {
            stream.AuthenticateAsClient(new SslClientAuthenticationOptions
            {
                TargetHost = url.IdnHost,
                CertificateChainPolicy = Tls.CertificateChainPolicy,
                ClientCertificateContext = Tls.ClientCertificateContext,
                AllowTlsResume = Tls.AllowTlsResume,
            });
        }
        catch (AuthenticationException refused)
        {
            throw new AkkaKvException(ClientErrors.TlsFailed(url, refused.GetBaseException().Message));
        }
    }
}
