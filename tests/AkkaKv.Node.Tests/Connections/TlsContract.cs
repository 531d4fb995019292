using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Tests;

namespace AkkaKv.Node.Tests.Connections;

/// <summary>The rules of TLS that hold at the peer port and at the port of Akka.Remote. Node a is the one that must refuse.</summary>
public abstract class TlsContract : IAsyncLifetime
{
    private protected const int HandshakesMax = 8;

    private const string Untrusted = "not from an authority";

    private readonly string _protocol;
    private readonly List<ITestEndpoint> _endpoints = [];
    private readonly List<IDisposable> _owned = [];

    // The certificate of b is from an older authority, and expires first.
    protected TlsContract(string protocol)
    {
        _protocol = protocol;
        Authority = Own(new TestAuthority());
        Authority.Files.IssueNode("b", lifetime: TimeSpan.FromDays(1));
        Authority.Files.AddAuthority();
        (A, B) = (Authority.Node("a"), Authority.Node("b"));
    }

    public static TheoryData<string> Defects => ["revoked", "expired", Untrusted];

    private protected TestAuthority Authority { get; }

    private protected TestTrust A { get; }

    private protected TestTrust B { get; }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_endpoints.Select(endpoint => endpoint.DisposeAsync().AsTask()));
        _owned.ForEach(each => each.Dispose());
    }

    [Theory]
    [MemberData(nameof(Defects))]
    public Task A_stolen_old_certificate_is_refused_in_both_directions(string defect)
    {
        Invalidate(defect);
        return RefusesBothDirectionsAsync(B, defect);
    }

    [Theory]
    [MemberData(nameof(Defects))]
    public async Task An_open_connection_is_closed_when_its_certificate_becomes_invalid(string defect)
    {
        ITestEndpoint b = await LinkAsync(Start("a", A));
        A.Refusals.ShouldBeEmpty();

        Invalidate(defect);

        await b.DisconnectedAsync();
        AuditEvent closed = await A.RefusedAsync("Closed an open connection");
        closed.Detail.ShouldContain(defect);
        closed.User.ShouldBe("b");
    }

    [Fact]
    public Task A_man_in_the_middle_with_its_own_authority_is_refused_in_both_directions()
    {
        TestAuthority other = Own(new TestAuthority());
        File.AppendAllText(other.Files.AuthorityPath, "\n" + File.ReadAllText(Authority.Files.AuthorityPath));
        return RefusesBothDirectionsAsync(other.Node("b"), Untrusted);
    }

    [Fact]
    public Task A_downgrade_to_plain_is_refused_in_both_directions() => RefusesBothDirectionsAsync(null, "Security:Certificates");

    [Theory]
    [InlineData(true, "belongs to client b")]
    [InlineData(false, "has no certificate")]
    public async Task A_client_cannot_connect_as_a_node(bool hasCertificate, string reason)
    {
        ITestEndpoint a = Start("a", A);
        Socket client = await ConnectAsync(a);
        await HandshakeAsync(client, hasCertificate ? Own(TestAuthority.Load(Authority.Files.IssueClient("b"))) : null);

        await RawPeer.UntilClosedAsync(client);
        await A.RefusedAsync(reason);
        await LinkAsync(a);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_wiretap_reads_a_message_only_without_TLS(bool hasTls)
    {
        ITestEndpoint a = Start("a", hasTls ? A : null), b = Start("b", hasTls ? B : null);
        await Task.WhenAll(b.ConnectAsync(a.Tap.Port), a.ConnectAsync(b.Tap.Port));

        byte[] secret = [.. "a secret value"u8];
        await PassAsync(b, a, secret);

        a.Tap.Reads.Any(read => read.AsSpan().IndexOf(secret) >= 0).ShouldBe(!hasTls);
    }

    [Fact]
    public async Task A_flipped_bit_closes_the_connection()
    {
        ITestEndpoint a = Start("a", A);
        ITestEndpoint b = await LinkAsync(a);

        a.Tap.Flip();
        b.Send(new byte[8]);

        await A.RefusedAsync("damaged or forged");
        await b.DisconnectedAsync();
        a.Received.Count.ShouldBe(0);
    }

    [Theory]
    [InlineData(sizeof(long), 200)]
    [InlineData(120_000, 3)]
    public async Task A_rotation_under_load_loses_and_reorders_no_message(int bytes, int batch)
    {
        ITestEndpoint a = Start("a", A), b = await LinkAsync(a);
        Task disconnected = Task.WhenAny(a.DisconnectedAsync(), b.DisconnectedAsync());
        (string oldA, string oldB, long number) = (A.Serial, B.Serial, 0);

        // Only a has read the files when its renewal begins.
        Authority.Files.AddAuthority();
        Authority.Files.RenewAll();
        A.Certificates.Reload();
        await LoadUntilRecheckedAsync();
        Authority.Files.RetireOldAuthorities();
        (A.Revoked, B.Revoked) = (oldB, oldA);
        A.Certificates.Reload();
        B.Certificates.Reload();
        await LoadUntilRecheckedAsync();

        A.Refusals.Concat(B.Refusals).ShouldBeEmpty();
        disconnected.IsCompleted.ShouldBeFalse();

        // Until several rounds of checks have seen only new certificates.
        async Task LoadUntilRecheckedAsync()
        {
            using var deadline = new CancellationTokenSource(Waiting.Max);
            A.Checked.Enqueue(oldB);
            B.Checked.Enqueue(oldA);
            while (A.Checked.TakeLast(36).Contains(oldB) || B.Checked.TakeLast(36).Contains(oldA))
            {
                byte[][] messages = [.. Enumerable.Range(0, batch).Select(_ => new byte[bytes])];
                Array.ForEach(messages, message => BitConverter.TryWriteBytes(message.AsSpan(^sizeof(long)), number++));
                await Task.WhenAll(PassAsync(a, b, messages), PassAsync(b, a, messages)).WaitAsync(deadline.Token);
            }
        }
    }

    [Theory]
    [InlineData(19)]
    public async Task Every_mutated_handshake_is_refused(int seed)
    {
        const int Cases = 200;
        ITestEndpoint a = Start("a", A);
        ITestEndpoint b = await LinkAsync(a);
        var random = new Random(seed);
        for (int number = 0; number < Cases; number++)
        {
            byte[] hello = [.. a.Tap.Reads.First()];
            for (int changes = 1 << random.Next(9); changes > 0; changes--)
                hello[random.Next(random.Next(hello.Length) + 1)] = (byte)random.Next(256);
            using Socket stranger = await ConnectAsync(a);
            await stranger.SendAsync(hello[..Math.Min(hello.Length, random.Next(1, 4 * hello.Length))]);

            // The node may have reset the connection already.
            _ = Record.Exception(() => stranger.Shutdown(SocketShutdown.Send));
            await RawPeer.UntilClosedAsync(stranger);
        }

        await A.RefusedAsync("The TLS handshake", Cases);
        await PassAsync(b, a, new byte[8]);
    }

    [Fact]
    public async Task Half_open_handshakes_displace_only_each_other()
    {
        ITestEndpoint a = Start("a", A);
        await FloodAsync();
        ITestEndpoint b = await LinkAsync(a);
        await FloodAsync();

        await A.RefusedAsync("was not completed");
        await PassAsync(b, a, new byte[8]);

        async Task FloodAsync()
        {
            var strangers = new Socket[50];
            for (int index = 0; index < strangers.Length; index++)
                await (strangers[index] = await ConnectAsync(a)).SendAsync(new byte[] { 0x16, 3, 1, 2, 0, 1 });
            await Task.WhenAll(strangers[..^HandshakesMax].Select(RawPeer.UntilClosedAsync));
        }
    }

    [FactExcept(Systems.MacOS, "its loopback lacks 127.0.0.2")]
    public async Task An_address_with_many_failures_gets_no_handshake_and_others_do()
    {
        ITestEndpoint a = Start("a", A);
        for (int number = 0; number <= NodeTls.AttemptsMax; number++)
            (await ConnectAsync(a, from: "127.0.0.2")).Dispose();

        (await A.RefusedAsync("Too many")).Source.Address.ShouldBe(IPAddress.Parse("127.0.0.2"));
        await LinkAsync(a);
    }

    private protected abstract ITestEndpoint Create(string name, NodeTls? tls);

    private protected ITestEndpoint Start(string name, TestTrust? trust)
    {
        _endpoints.Add(Create(name, trust?.Tls));
        return _endpoints[^1];
    }

    /// <summary>Starts a valid b, and proves that a accepts it.</summary>
    private protected async Task<ITestEndpoint> LinkAsync(ITestEndpoint a)
    {
        ITestEndpoint b = Start("b", B);
        await Task.WhenAll(b.ConnectAsync(a.Tap.Port), a.ConnectAsync(b.Tap.Port));
        await PassAsync(b, a, new byte[8]);
        return b;
    }

    private protected async Task RefusesBothDirectionsAsync(TestTrust? attacker, string reason)
    {
        foreach (bool isDialled in (bool[])[false, true])
        {
            A.Refusals.Clear();
            await using ITestEndpoint a = Create("a", A.Tls), b = Create("b", attacker?.Tls);
            _ = isDialled ? a.ConnectAsync(b.Tap.Port) : b.ConnectAsync(a.Tap.Port);

            AuditEvent refusal = await A.RefusedAsync(reason);
            refusal.Source.ShouldBe(new RequestSource(_protocol, IPAddress.Loopback));
            refusal.Detail.ShouldNotContain("open connection");
        }
    }

    private protected async Task<Socket> ConnectAsync(ITestEndpoint to, string from = "127.0.0.1")
    {
        Socket socket = Own(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
        await socket.ConnectAsync(IPAddress.Loopback, to.Tap.Target);
        return socket;
    }

    private protected async Task<SslStream> HandshakeAsync(Socket socket, X509Certificate2? certificate)
    {
        SslStream stream =
            Own(new SslStream(new NetworkStream(socket), false, (_, other, _, _) => A.Certificates.Certificate.Equals(other)));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
        });
        return stream;
    }

    private protected static async Task PassAsync(ITestEndpoint from, ITestEndpoint to, params byte[][] messages)
    {
        Array.ForEach(messages, from.Send);
        foreach (byte[] message in messages)
            (await to.Received.ReadAsync().AsTask().WaitAsync(Waiting.Max)).AsSpan().SequenceEqual(message).ShouldBeTrue();
    }

    private void Invalidate(string defect)
    {
        switch (defect)
        {
            case "revoked": A.Revoked = B.Serial; break;
            case "expired": A.Clock.Advance(TimeSpan.FromDays(2)); break;
            default:
                File.Delete(Authority.Files.NodePath("b"));
                Authority.Files.RetireOldAuthorities();
                A.Certificates.Reload();
                break;
        }
    }

    private T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Add(owned);
        return owned;
    }
}
