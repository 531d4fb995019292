using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Cluster.Tests.Security;

public sealed class RotationTests(ITestOutputHelper output)
{
    private const string OldPassword = "the-first-password";
    private const string NewPassword = "the-second-password";

    private static readonly string[] ReadWrite = ["readwrite"];

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Authority_certificates_credentials_and_the_key_at_rest_rotate_without_a_failed_call()
    {
        using var secrets = new TempDirectory();
        string keys = Path.Combine(secrets.Path, "keys");
        await RunKeyCommandAsync("create", keys);
        ClusterShape shape = SecureCluster.Shape with { Settings = [.. SecureCluster.Shape.Settings, $"--Store:EncryptionKeyFile={keys}"] };
        await ProcessCluster.RunAsync(output, shape, async cluster =>
        {
            await cluster.ChangeAccessAsync(new { action = "set-user", name = "app", password = OldPassword, roles = ReadWrite });
            (string oldToken, string oldCertificate) = (await CreateTokenAsync(cluster), Path.Combine(secrets.Path, "old.pem"));
            File.Copy(cluster.Certificates().IssueClient("app"), oldCertificate);
            ClientSecurityOptions[] old =
            [
                new() { Credentials = Credentials.FromPassword("app", OldPassword) }, new() { Credentials = Credentials.FromToken(oldToken) },
                new() { CertificateFile = oldCertificate },
            ];
            await WaitForLoginsAsync(cluster, cluster.Nodes, old, error: null);
            using AkkaKvClient byPassword = ClientOf(cluster, cluster.Nodes, old[0]), byToken = ClientOf(cluster, cluster.Nodes, old[1]),
                byCertificate = ClientOf(cluster, cluster.Nodes, new() { CertificateFile = cluster.Certificates().ClientPath("app") });
            var load = new Load([byPassword, byToken, byCertificate]);
            await using (load)
            {
                await cluster.ChangeAccessAsync(new { action = "set-user", name = "app", password = NewPassword, validSeconds = 3600 });
                byPassword.UseCredentials(Credentials.FromPassword("app", NewPassword));
                byToken.UseCredentials(Credentials.FromToken(await CreateTokenAsync(cluster)));
                await RotateCertificatesAsync(cluster, load);
                await cluster.ChangeAccessAsync(new { action = "revoke-token", name = oldToken.Split('_')[1] });

                // The same password without a time ends the old one now.
                await cluster.ChangeAccessAsync(new { action = "set-user", name = "app", password = NewPassword });
                await RotateKeyAsync(cluster, keys);
                await WaitForLoginsAsync(cluster, cluster.Nodes, old, KvErrorCode.Unauthenticated);
                await load.ContinueAsync();
            }

            output.WriteLine($"{load.Written.Count} keys were written and read during the rotations.");
            cluster.Nodes.ShouldAllBe(node => !node.Text.Contains("Disconnected", StringComparison.Ordinal));
            await RestartAloneAsync(cluster, old);
            using AkkaKvClient reader = ClientOf(cluster, cluster.Nodes.Take(2), new() { Credentials = Credentials.FromToken(await CreateTokenAsync(cluster)) });
            foreach (EntryKey[] some in load.Written.Chunk(Batch.KeysMax))
                (await reader.GetManyAsync(some)).Select(read => read.Value.Siblings.Single().Value.ToArray()).ShouldBe(some.Select(key => key.Name.ToArray()));
        });
    }

    private static async Task RotateCertificatesAsync(ProcessCluster cluster, Load load)
    {
        CertificateDirectory certificates = cluster.Certificates();
        string[] serials = [.. certificates.List().Where(one => one.Path != certificates.AuthorityPath).Select(one => one.Serial)];
        foreach (Action step in new[] { () => certificates.AddAuthority(), () => certificates.RenewAll(), certificates.RetireOldAuthorities })
        {
            int[] before = Reloads();
            step();
            await Wait.UntilAsync("each node has loaded the files", () => Reloads().Zip(before).All(count => count.First > count.Second));
            await load.ContinueAsync();
        }

        foreach (string serial in serials)
            await cluster.ChangeAccessAsync(new { action = "revoke-certificate", name = serial });

        int[] Reloads() => [.. cluster.Nodes.Select(node => node.Text.Split(" information 1506 ").Length)];
    }

    private static async Task RotateKeyAsync(ProcessCluster cluster, string keys)
    {
        string? oldKey = await Wait.ForAsync("the first key is known", () => OnlyKeyOfAsync(cluster.Nodes[0]));
        await RunKeyCommandAsync("rotate", keys);
        foreach (NodeProcess node in cluster.Nodes)
            await Wait.UntilAsync($"{node.Name} needs only the new key", async () => await OnlyKeyOfAsync(node) is { } key && key != oldKey);
        await RunKeyCommandAsync("retire", keys, ["--archive", keys + ".old", .. cluster.Nodes.Select(node => $"--data={node.DataDirectory}")]);
    }

    private static async Task<string?> OnlyKeyOfAsync(NodeProcess node) => (await node.Http.GetAsync("/ready")).Json.GetProperty("store") is var store
        && store.TryGetProperty("encryptionOlderKeys", out var older) && older.GetString() == "0" ? store.GetProperty("encryptionKey").GetString() : null;

    // One node checks credentials without a majority. With a second one, the users can change again.
    private static async Task RestartAloneAsync(ProcessCluster cluster, ClientSecurityOptions[] old)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.TerminateAsync()));
        cluster.Nodes[0].Start();
        await WaitForLoginsAsync(cluster, cluster.Nodes.Take(1), [new() { Credentials = Credentials.FromPassword("app", NewPassword) }], error: null);
        await WaitForLoginsAsync(cluster, cluster.Nodes.Take(1), old, KvErrorCode.Unauthenticated);
        await cluster.Nodes[1].RestartAsync();
        await Wait.UntilAsync("the users have a majority", async () => (await cluster.Nodes[0].Http.TryGetAsync("/security"))?.Status == 200);
    }

    private static async Task WaitForLoginsAsync(ProcessCluster cluster, IEnumerable<NodeProcess> nodes, ClientSecurityOptions[] logins, KvErrorCode? error)
    {
        foreach ((NodeProcess node, ClientSecurityOptions login) in nodes.SelectMany(node => logins.Select(login => (node, login))))
        {
            using AkkaKvClient client = ClientOf(cluster, [node], login);
            await Wait.UntilAsync($"{login} gets [{error}] at {node.Name}", async () => (await client.Access.WhoAmIAsync()).Error?.Code == error);
        }
    }

    private static async Task RunKeyCommandAsync(string verb, string file, params string[] more)
    {
        var (code, text) = await ChildProcess.RunAsync(
            [Programs.Dotnet, "exec", Programs.CommandLineTool, "store", "key", verb, file, .. more], Path.GetDirectoryName(file)!);
        code.ShouldBe(0, text);
    }

    private static async Task<string> CreateTokenAsync(ProcessCluster cluster) =>
        (await cluster.ChangeAccessAsync(new { action = "create-token", name = "app" })).GetProperty("secret").GetString()!;

    private static AkkaKvClient ClientOf(ProcessCluster cluster, IEnumerable<NodeProcess> nodes, ClientSecurityOptions login) => new(
        new AkkaKvClientOptions
        {
            Endpoints = [.. nodes.Select(node => node.Url)], Security = login with { AuthorityFile = cluster.Certificates().AuthorityPath },
        },
        TimeProvider.System,
        new Random(1));

    /// <summary>Each client writes new keys to all replicas, and reads them. The first failed call ends the load with its error.</summary>
    private sealed class Load : IAsyncDisposable
    {
        private const int KeysPerStep = 300;

        // With W = N, one lost message between two nodes fails a call. The timeout allows for a busy machine.
        private static readonly RequestOptions AllReplicas = new() { W = 3, Timeout = TimeSpan.FromSeconds(8) };

        private readonly Task[] _clients;
        private volatile bool _isStopping;

        public Load(AkkaKvClient[] clients) => _clients = [.. clients.Select((client, index) => Task.Run(() => RunAsync(client, index)))];

        public ConcurrentQueue<EntryKey> Written { get; } = new();

        public Task ContinueAsync()
        {
            int goal = Written.Count + KeysPerStep;
            return Wait.UntilAsync("the clients continue", () => Written.Count >= goal || _clients.Any(client => client.IsFaulted));
        }

        public async ValueTask DisposeAsync()
        {
            _isStopping = true;
            await Task.WhenAll(_clients);
        }

        private async Task RunAsync(AkkaKvClient client, int index)
        {
            for (int number = 0; !_isStopping; number++)
            {
                var key = EntryKey.FromText("rotation", $"{index}-{number}");
                (await client.PutAsync(key, new PutRequest(key.Name), AllReplicas)).Error.ShouldBeNull();
                (await client.GetAsync(key)).Value.Siblings.Single().Value.ToArray().ShouldBe(key.Name.ToArray());
                Written.Enqueue(key);
            }
        }
    }
}
