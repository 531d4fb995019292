using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Launching;

/// <summary>The steps of docs/operating/security.md, with the real programs.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class TlsLauncherTests(ITestOutputHelper output) : IDisposable
{
    private readonly TempDirectory _work = new();

    private static string Tool => $"'{Programs.Dotnet}' '{Programs.CommandLineTool}'";

    public void Dispose() => _work.Dispose();

    [Fact]
    public async Task A_local_cluster_serves_curl_over_TLS_refuses_plain_text_and_lets_a_node_join()
    {
        await ShellAsync($"{Tool} cert init");
        (int redis, int memcached) = (FreePorts.TakeRow(1), FreePorts.TakeRow(1));
        string[] flags = ["--nodes=1", $"--certs={_work.Of("certs")}", $"--redis-port={redis}", $"--memcached-port={memcached}"];
        await Launcher.RunAsync(output, [.. flags, "--Cluster:Partitions=8"], async launcher =>
        {
            string url = $"https://127.0.0.1:{launcher.HttpPort}";
            launcher.Process.Text.ShouldContain("The certificates expire: node on");
            (await ShellAsync(launcher.Commands("curl")[0])).ShouldContain("HTTP/2 204");
            (await ShellAsync($"{launcher.Commands("curl")[1]} --http1.1 --tls-max 1.2")).ShouldContain("hello");
            (await ShellAsync(Tool + launcher.Commands("artifacts/cli/akkakv")[0]["artifacts/cli/akkakv".Length..])).ShouldContain("hello");
            (await ShellAsync($"curl -s --cacert certs/ca.crt --cert certs/client.admin.pem {url}/metrics"))
                .ShouldContain("akkakv_certificate_expiry_seconds{certificate=\"node\"} 315");

            (await ShellAsync($"! curl -ksS --tlsv1.1 --tls-max 1.1 --ciphers DEFAULT@SECLEVEL=0 {url}")).ShouldContain("protocol version");
            (await PlainReplyAsync(redis)).ShouldStartWith("-ERR This port requires TLS.");
            (await PlainReplyAsync(memcached)).ShouldBe("CLIENT_ERROR This port requires TLS.");
            (await MemcachedRepliesAsync(memcached, hasCertificate: true)).ShouldBe(["STORED", "VALUE k 0 2", "hi", "END"]);
            (await MemcachedRepliesAsync(memcached, hasCertificate: true, "admin its password"))
                .ShouldBe(["CLIENT_ERROR authentication failure", "VALUE k 0 2", "hi", "END"]);
            (await MemcachedRepliesAsync(memcached, hasCertificate: false))
                .ShouldAllBe(line => line.StartsWith("CLIENT_ERROR", StringComparison.Ordinal));
            await JoinAsync(url);
        });
    }

    private async Task JoinAsync(string url)
    {
        int[] ports = FreePorts.Take(2);
        await using var joiner = ChildProcess.Start(
            [
                Programs.Dotnet, Programs.Server, "--node=node-2", "--certs=certs", $"--join={url}", "--exit-with-parent",
                $"--member=name=node-2,endpoint=127.0.0.1:{ports[0]},http=https://127.0.0.1:{ports[1]}", "--Cluster:R=1", "--Cluster:W=1",
            ],
            _work.Path);
        try
        {
            const string Curl = "curl -s --cacert certs/ca.crt --cert certs/client.admin.pem";
            await UntilPrintedAsync($"{Curl} {url}/cluster/changes", "node-2");
            await ShellAsync($"{Tool} cluster commit --wait --ca certs/ca.crt --cert certs/client.admin.pem -e {url}");
            await UntilPrintedAsync($"{Curl} https://127.0.0.1:{ports[1]}/kv/demo/greeting", "hello");
        }
        finally
        {
            output.WriteLine(joiner.Text);
        }
    }

    private Task UntilPrintedAsync(string line, string text) =>
        Wait.UntilAsync($"{line} prints {text}", async () => (await ShellAsync(line)).Contains(text, StringComparison.Ordinal));

    private static async Task<string?> PlainReplyAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        await client.GetStream().WriteAsync("get k\r\n"u8.ToArray());
        using var reader = new StreamReader(client.GetStream());
        return await reader.ReadLineAsync().WaitAsync(Wait.Long);
    }

    private async Task<string[]> MemcachedRepliesAsync(int port, bool hasCertificate, string value = "hi")
    {
        using var authority = X509CertificateLoader.LoadCertificateFromFile(_work.Of("certs/ca.crt"));
        using var admin = X509Certificate2.CreateFromPemFile(_work.Of("certs/client.admin.pem"));
        using var client = new TcpClient("127.0.0.1", port);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = hasCertificate ? [admin] : null,
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { authority },
                RevocationMode = X509RevocationMode.NoCheck,
            },
        });
        await tls.WriteAsync(Encoding.UTF8.GetBytes($"set k 0 0 {value.Length}\r\n{value}\r\nget k\r\nquit\r\n"));
        using var reader = new StreamReader(tls);
        return (await reader.ReadToEndAsync().WaitAsync(Wait.Long)).TrimEnd().Split("\r\n");
    }

    private async Task<string> ShellAsync(string line)
    {
        var (code, text) = await ChildProcess.RunAsync(["/bin/sh", "-c", $"export no_proxy='*'; {line}"], _work.Path);
        code.ShouldBe(0, $"{line}\n{text}");
        return text;
    }
}
