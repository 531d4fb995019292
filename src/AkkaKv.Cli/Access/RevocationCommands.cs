using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Sending;

namespace AkkaKv.Cli.Access;

/// <summary><c>akkakv cert revoke</c> and <c>revoked</c>: the commands on certificates that need the cluster.</summary>
internal sealed class RevocationCommands(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _target = new("SERIAL|FILE") { Description = "A serial number in hexadecimal, or a PEM file." };

    public Command AddTo(Command cert)
    {
        var requests = new AccessRequests(terminal, connection);
        cert.Subcommands.Add(requests.Changing(
            new Command("revoke", "Makes all nodes refuse a client's or a node's certificate.") { _target },
            parse => new(AccessAction.RevokeCertificate, SerialOf(parse.GetRequiredValue(_target)))));
        cert.Subcommands.Add(requests.Listing(
            new Command("revoked", "Lists the revoked serial numbers."),
            static summary => summary.RevokedCertificates,
            ["serial"],
            static serial => [serial]));
        return cert;
    }

    private static string SerialOf(string target)
    {
        if (File.Exists(target))
            return SerialOfFile(target);
        string digits = target.Replace(":", "", StringComparison.Ordinal);
        return digits.Length > 0 && digits.All(char.IsAsciiHexDigit)
            ? digits.ToUpperInvariant()
            : throw new UsageException($"'{target}' is neither a file nor a serial number. See 'akkakv cert show'");
    }

    private static string SerialOfFile(string path)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(UsageException.Guard(() => TlsFiles.ReadPem(path)));
            return certificate.Extensions.Any(static one => one is X509BasicConstraintsExtension { CertificateAuthority: true })
                ? throw new UsageException($"{path} is an authority, which cannot be revoked. Remove it from the ca.crt of each node")
                : certificate.SerialNumber;
        }
        catch (CryptographicException)
        {
            throw new UsageException($"{path} has no certificate in PEM. Give a file such as client.USER.pem, or a serial number");
        }
    }
}
