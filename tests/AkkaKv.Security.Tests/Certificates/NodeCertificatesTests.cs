using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Security.Certificates;
using Microsoft.Extensions.Time.Testing;
using static AkkaKv.Security.Tests.Certificates.TestCertificates;

namespace AkkaKv.Security.Tests.Certificates;

public sealed class NodeCertificatesTests : IDisposable
{
    private const string Untrusted = "The certificate is not from an authority in ca.crt.";

    private readonly FakeTimeProvider _clock = new(DateTimeOffset.UtcNow);
    private readonly TestCertificates _certs;
    private readonly NodeCertificates _node;

    public NodeCertificatesTests()
    {
        _certs = new TestCertificates(_clock);
        _node = _certs.Open();
    }

    public void Dispose() => _certs.Dispose();

    [Fact]
    public void A_certificate_is_valid_until_it_is_revoked_or_expires()
    {
        _node.Validate(_certs.Alice).ShouldBeNull();
        _node.IsRevoked = serial => serial == _certs.Alice.SerialNumber;
        _node.Validate(_certs.Alice).ShouldEndWith("is revoked.");
        _node.Validate(_node.Certificate).ShouldBeNull();
        _clock.Advance(TimeSpan.FromDays(366));
        _node.Validate(_node.Certificate).ShouldStartWith("The certificate expired on");
    }

    [Fact]
    public void Only_the_key_of_the_authority_makes_a_valid_certificate()
    {
        X509Certificate2 authority = PemFile.Read(_certs.Files.AuthorityPath).WithKey(PemFile.Read(_certs.Files.AuthorityKeyPath));
        var onlyServer = new X509EnhancedKeyUsageExtension([new Oid(Authorities.ServerUsage)], critical: false);

        _node.Validate(Foreign("CN=admin", authority)).ShouldBeNull();
        _node.Validate(Foreign("CN=admin", issuer: null)).ShouldBe(Untrusted);
        _node.Validate(Foreign("CN=admin", _certs.Alice)).ShouldBe(Untrusted);
        _node.Validate(Foreign("CN=admin", ForeignAuthority(authority.Subject))).ShouldBe(Untrusted);
        _node.Validate(Foreign("CN=admin", authority, onlyServer)).ShouldEndWith("does not permit client authentication.");
        _node.Validate(authority).ShouldStartWith("The certificate belongs to an authority");
    }

    [Theory]
    [InlineData("CN=a, OU=akkakv-node, O=Shop", "a", true)]
    [InlineData("CN=a, O=akkakv-node", "a", false)]
    [InlineData("CN=\"a, OU=akkakv-node\"", "a, OU=akkakv-node", false)]
    [InlineData("CN=a, CN=admin, OU=akkakv-node", "", false)]
    public void The_subject_names_one_node_or_user(string subject, string name, bool isNode) =>
        CertificateIdentity.Of(Foreign(subject, issuer: null)).ShouldBe(new CertificateIdentity(name, isNode));

    [Fact]
    public void An_intermediate_comes_from_the_file_of_the_node_or_from_ca_crt()
    {
        X509Certificate2 root = ForeignAuthority("CN=root");
        (X509Certificate2 ofNodes, X509Certificate2 ofUsers) = (ForeignAuthority("CN=nodes", root), ForeignAuthority("CN=users", root));
        _certs.Write("ca.crt", root, ofUsers);
        _certs.Write("node.node-1.pem", Foreign("CN=node-1, OU=akkakv-node", ofNodes), ofNodes);

        NodeCertificates node = _certs.Open();

        node.PeerContext.IntermediateCertificates.ShouldBe([ofNodes]);
        node.Validate(Foreign("CN=node-2, OU=akkakv-node", ofNodes)).ShouldBeNull();
        node.Validate(Foreign("CN=bob", ofUsers)).ShouldBeNull();
        node.Validate(Foreign("CN=bob", ForeignAuthority("CN=printers", root))).ShouldBe(Untrusted);
    }

    [Fact]
    public void A_rotation_accepts_old_certificates_until_their_authority_is_retired()
    {
        X509Certificate2 old = _certs.Alice;
        _certs.Files.AddAuthority();
        _node.Reload();
        _certs.Files.RenewAll();
        _node.Validate(_certs.Alice).ShouldBeNull();
        _node.Reload();
        _node.Validate(old).ShouldBeNull();

        _certs.Files.RetireOldAuthorities();
        _node.Reload();
        _node.Reload();

        _node.Validate(old).ShouldBe(Untrusted);
        _node.Validate(_certs.Alice).ShouldBeNull();
        (_node.Generation, _certs.Warnings.Count).ShouldBe((3, 0));
    }

    [Theory]
    [InlineData("ca.crt")]
    [InlineData("node.node-1.pem")]
    public void A_half_written_file_changes_nothing_and_is_reported_once(string name)
    {
        _certs.Files.Renew(_certs.NodePath);
        _certs.Files.AddAuthority();
        (string path, string serial) = (Path.Combine(_certs.Folder, name), _node.Certificate.SerialNumber);
        string whole = File.ReadAllText(path);

        File.WriteAllText(path, whole[..^100]);
        _node.Reload();
        _node.Reload();
        (_node.Generation, _node.Certificate.SerialNumber).ShouldBe((0, serial));
        _certs.Warnings.ShouldHaveSingleItem().ShouldContain(path);

        File.WriteAllText(path, whole);
        _node.Reload();
        _node.Certificate.SerialNumber.ShouldNotBe(serial);
    }

    [Fact]
    public void A_node_does_not_start_with_the_file_of_another_node_or_authority()
    {
        using var other = new TestCertificates();
        File.Copy(_certs.Files.IssueNode("node-2"), _certs.NodePath, overwrite: true);
        Should.Throw<CertificateException>(() => _certs.Open()).Message.ShouldContain("must have CN=node-1");
        File.Copy(other.NodePath, _certs.NodePath, overwrite: true);
        Should.Throw<CertificateException>(() => _certs.Open()).Message.ShouldContain(Untrusted);
    }

    [Fact]
    public void A_public_certificate_waits_for_its_key_without_delaying_the_node_certificate()
    {
        (X509Certificate2 first, X509Certificate2 second) = (Foreign("CN=first", issuer: null), Foreign("CN=second", issuer: null));
        NodeCertificates node = _certs.Open(_certs.Write("fullchain.pem", first), _certs.Write("privkey.pem", first));

        _certs.Write("fullchain.pem", second);
        _certs.Files.Renew(_certs.NodePath);
        node.Reload();
        node.ClientPortContext.TargetCertificate.ShouldBe(first);
        node.Certificate.ShouldNotBe(_node.Certificate);

        _certs.Write("privkey.pem", second);
        node.Reload();
        node.ClientPortContext.TargetCertificate.ShouldBe(second);
        node.Expiries.Select(static expiry => expiry.Kind).ShouldBe(["node", "authority", "public"]);
    }

    [Fact]
    public void An_expiry_is_warned_of_daily_from_30_days_before()
    {
        foreach (var (hours, warnings) in new[] { (334 * 24, 0), (25, 1), (23, 1), (1, 2) })
        {
            _clock.Advance(TimeSpan.FromHours(hours));
            _node.Reload();
            _certs.Warnings.Count.ShouldBe(warnings);
        }

        _certs.Warnings[0].ShouldStartWith($"The node certificate in {_certs.NodePath} expires on");
    }
}
