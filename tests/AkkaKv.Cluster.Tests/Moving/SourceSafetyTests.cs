using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>A migration harms neither the Redis that it copies, nor the programs that have moved.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SourceSafetyTests(ITestOutputHelper output, SharedCluster shared)
{
    [ToolFact(RealRedis.IsInstalled)]
    public Task A_repeated_migration_does_not_undo_the_writes_of_programs() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        await redis.StartAsync();
        redis.Run("set k old");
        await (await cluster.FollowAsync(redis.Url)).DisposeAsync();
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        ours.Ask("mset k new later 1").ShouldBe("+OK");

        (await cluster.ExpectAsync(2, "migrate", redis.Url, "--until-idle=1ms")).ShouldContain("add --replace");

        ours.Ask("mget k later").ShouldBe("*2 $new $1");
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task Neither_FAILOVER_nor_WAIT_takes_the_command_for_a_replica() => shared.RunAsync(output, async cluster =>
    {
        await using RealRedis master = new(), replica = new();
        await Task.WhenAll(master.StartAsync(), replica.StartAsync());
        master.Run("set k 1");
        await using ChildProcess migrate = await cluster.FollowAsync(master.Url);
        await replica.ReplicateAsync(master);

        // Only the command receives this write.
        replica.Signal(Signals.Stop);
        string counted = master.Run("set k 2", "wait 1 1000");
        master.Run("failover timeout 1000");
        await Wait.UntilAsync("Redis has decided", () => !master.Run("info replication").Contains("waiting-for-sync", StringComparison.Ordinal));
        master.Run("info replication").ShouldContain("role:master");
        counted.ShouldBe(":0");

        replica.Signal(Signals.Continue);
        master.Run("failover");
        await replica.WaitForAsync("info replication", "role:master");
        replica.Run("set k 3");
        await MigrateTests.FinishAsync(migrate);
        replica.ShouldEqual(cluster.Nodes[0].ClientPort());
    });

    [ToolFact(RealRedis.IsInstalled)]
    public Task The_certificate_of_a_Redis_Cluster_needs_only_the_name_in_the_URL() => shared.RunAsync(output, async cluster =>
    {
        await using var redis = new RealRedis();
        (string pem, string other, int[] ports) = (CertificateFor("localhost"), CertificateFor("other.invalid"), [.. FreePorts.Take(2)]);
        await redis.StartAsync(settings:
        [
            "--cluster-enabled", "yes", "--cluster-port", $"{ports[1]}", "--cluster-announce-ip", "127.0.0.1", "--tls-cluster", "yes",
            "--tls-port", $"{ports[0]}", "--tls-cert-file", pem, "--tls-key-file", pem, "--tls-ca-cert-file", pem, "--tls-auth-clients", "no",
        ]);
        redis.Run("cluster addslotsrange 0 16383");
        await redis.WaitForAsync("cluster info", "cluster_state:ok");
        redis.Run("set k 1");
        string[] command = ["migrate", "--until-idle=1ms", "--source-ca"];

        (await cluster.ExpectAsync(0, [.. command, pem, $"rediss://localhost:{ports[0]}"])).ShouldContain($"connecting to 127.0.0.1:{ports[0]}");

        (await cluster.ExpectAsync(2, [.. command, pem, $"rediss://127.0.0.1:{ports[0]}"])).ShouldContain("TLS with");
        (await cluster.ExpectAsync(2, [.. command, other, $"rediss://localhost:{ports[0]}"])).ShouldContain("TLS with");

        string CertificateFor(string host)
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            (var request, var names) = (new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
            names.AddDnsName(host);
            request.CertificateExtensions.Add(names.Build());
            using X509Certificate2 made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
            File.WriteAllLines(cluster.Work.Of(host), [made.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
            return cluster.Work.Of(host);
        }
    });

    [ToolFact(RealRedis.IsInstalled)]
    public async Task A_cache_does_not_count_the_reads_of_the_command_or_that_is_named()
    {
        foreach (string program in RealRedis.Programs)
        {
            await shared.RunAsync(output, async cluster =>
            {
                await using var redis = new RealRedis();
                await redis.StartAsync(program, "--maxmemory-policy", "allkeys-lfu", "--lfu-decay-time", "0");
                using var source = new RawClient(redis.Port);
                bool canSpare = source.Ask("client no-touch off") == "+OK";
                string uses = redis.Run("set cold 1", "object freq cold");

                string text = await cluster.ExpectAsync(0, "migrate", redis.Url, "--until-idle=1ms");

                (redis.Run("object freq cold") == uses, text.Contains("may evict", StringComparison.Ordinal)).ShouldBe((canSpare, !canSpare), program);
                text.ShouldNotContain("SENTINEL");
            });
        }
    }
}
