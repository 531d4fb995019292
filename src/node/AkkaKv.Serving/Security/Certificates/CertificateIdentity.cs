using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>The node or user that a certificate names. It is only a claim until the certificate is validated.</summary>
/// <param name="Name">The common name (CN); empty when the subject does not have exactly one.</param>
/// <param name="IsNode">An organizational unit (OU) is <see cref="NodeUnit"/>.</param>
public readonly record struct CertificateIdentity(string Name, bool IsNode)
{
    /// <summary>The organizational unit of all nodes.</summary>
    public const string NodeUnit = "akkakv-node";

    private const string CommonNameOid = "2.5.4.3";
    private const string UnitOid = "2.5.4.11";

    /// <summary>Reads the subject.</summary>
    public static CertificateIdentity Of(X509Certificate2 certificate)
    {
        try
        {
            var parts = certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(static part => !part.HasMultipleElements)
                .ToLookup(static part => part.GetSingleElementType().Value, static part => part.GetSingleElementValue());
            return parts[CommonNameOid].ToArray() is [{ } name] ? new(name, parts[UnitOid].Contains(NodeUnit)) : new("", IsNode: false);
        }
        catch (CryptographicException)
        {
            return new("", IsNode: false);
        }
    }

    /// <inheritdoc/>
    public override string ToString() => $"{(IsNode ? "node" : "client")} {Name}";

    internal X500DistinguishedName ToSubject()
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(Name);
        if (IsNode)
            subject.AddOrganizationalUnitName(NodeUnit);
        return subject.Build();
    }
}
