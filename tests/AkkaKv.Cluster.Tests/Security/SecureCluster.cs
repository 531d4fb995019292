using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Cluster.Tests.Security;

/// <summary>A cluster with TLS and logins. All nodes share one directory of certificates, and <c>node.Http</c> is the user admin.</summary>
internal static class SecureCluster
{
    public const string AdminPassword = "correct-horse-battery";

    public static ClusterShape Shape => new ClusterShape().Secured();

    /// <param name="hasPassword">Without one, the nodes write one-time tokens.</param>
    public static ClusterShape Secured(this ClusterShape shape, bool hasPassword = true) => shape with
    {
        IsSecure = true,
        Settings = hasPassword ? [.. shape.Settings, $"--Security:AdminPassword={AdminPassword}"] : shape.Settings,
    };

    public static CertificateDirectory Certificates(this ProcessCluster cluster) => new(cluster.CertificatePath, TimeProvider.System);

    /// <summary>Makes a change as admin, such as <c>new { action = "remove-user", name = "ann" }</c>, and returns the response.</summary>
    public static async Task<JsonElement> ChangeAccessAsync(this ProcessCluster cluster, object change)
    {
        using HttpClient http = NewClient(cluster.Certificates());
        using var body = new StringContent(JsonSerializer.Serialize(change), new MediaTypeHeaderValue("application/json"));
        using HttpResponseMessage response = await http.PostAsync(new Uri(cluster.Nodes[0].Url, "/security"), body);
        string text = await response.Content.ReadAsStringAsync();
        response.IsSuccessStatusCode.ShouldBeTrue(text);
        return JsonElement.Parse(text);
    }

    /// <summary>Presents the certificate of admin. It reads the files for each connection, and keeps none for long.</summary>
    public static HttpClient NewClient(CertificateDirectory certificates) => KvHttp.NewClient(handler =>
    {
        handler.PooledConnectionLifetime = TimeSpan.FromSeconds(1);
        handler.SslOptions.AllowTlsResume = false;
        handler.SslOptions.LocalCertificateSelectionCallback =
            (_, _, _, _, _) => X509Certificate2.CreateFromPemFile(certificates.ClientPath("admin"));
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
        {
            using var chain = new X509Chain();
            (chain.ChainPolicy.TrustMode, chain.ChainPolicy.RevocationMode) = (X509ChainTrustMode.CustomRootTrust, X509RevocationMode.NoCheck);
            chain.ChainPolicy.CustomTrustStore.ImportFromPemFile(certificates.AuthorityPath);
            return chain.Build((X509Certificate2)certificate!);
        };
    });
}
