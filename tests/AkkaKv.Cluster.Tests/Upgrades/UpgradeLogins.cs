using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Clients of a <see cref="SecureCluster"/>, which log in as admin by the password.</summary>
internal static class UpgradeLogins
{
    public static ClientSecurityOptions Login(this ProcessCluster cluster) => new()
    {
        Credentials = Credentials.FromPassword("admin", SecureCluster.AdminPassword),
        AuthorityFile = cluster.Certificates().AuthorityPath,
    };

    /// <summary>The flags of the command line, which logs in by a certificate.</summary>
    public static string[] ToolLogin(this ProcessCluster cluster) =>
        ["--ca", cluster.Certificates().AuthorityPath, "--cert", cluster.Certificates().ClientPath("admin")];

    public static AkkaKvClient ConnectAsAdmin(this ProcessCluster cluster, params IEnumerable<NodeProcess> nodes) => new(
        new AkkaKvClientOptions { Endpoints = [.. nodes.Select(node => node.Url)], Security = cluster.Login() },
        TimeProvider.System,
        new Random(1));

    /// <exception cref="IOException">The node starts or stops.</exception>
    public static RawClient ConnectRedis(this ProcessCluster cluster, NodeProcess node, int database = 0)
    {
        var redis = new RawClient(node.ClientPort(), connection => BeginTls(connection, cluster.Certificates().AuthorityPath));
        string[] replies = redis.Pipeline($"AUTH admin {SecureCluster.AdminPassword}", $"SELECT {database}");
        if (replies is ["+OK", "+OK"])
            return redis;
        redis.Dispose();
        replies.First(reply => reply != "+OK").ShouldMatch("^-(LOADING|TRYAGAIN|BUSY) ");
        throw new IOException($"{node.Name} takes no login yet: {replies[0]}");
    }

    private static SslStream BeginTls(Stream connection, string authority)
    {
        var trust = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trust.CustomTrustStore.ImportFromPemFile(authority);
        var tls = new SslStream(connection);
        tls.AuthenticateAsClient(new SslClientAuthenticationOptions { TargetHost = "127.0.0.1", CertificateChainPolicy = trust });
        return tls;
    }
}
