using System.Net;

namespace AkkaKv.Management;

/// <summary>How a program finds the management ports of the others.</summary>
public enum DiscoveryMethod
{
    /// <summary>The list <see cref="ManagementOptions.Endpoints"/>.</summary>
    Config,

    /// <summary>The IPv4 addresses of the name <see cref="ManagementOptions.Service"/>. All programs use the same port.</summary>
    Dns,

    /// <summary>The pods that match <see cref="ManagementOptions.PodSelector"/>, at their port named <c>management</c>.</summary>
    Kubernetes,
}

/// <summary>The settings of <see cref="AkkaKvManagement.WithAkkaKvManagement"/>; see docs/using/management.md.</summary>
public sealed class ManagementOptions
{
    /// <summary>How the program finds the others.</summary>
    public DiscoveryMethod Discovery { get; set; }

    /// <summary>The address of this program as discovery reports it. The management port listens there.</summary>
    public string Host { get; set; } = "127.0.0.1";

    /// <summary>The management port. It uses HTTPS if Akka.Remote or the node has AkkaKv's certificates.</summary>
    public int Port { get; set; } = 8558;

    /// <summary>The programs that must respond before one founds an Akka cluster. More than half of all prevents a second one.</summary>
    public int Founders { get; set; } = 3;

    /// <summary>The management ports of all programs, each <c>host:port</c>, for <see cref="DiscoveryMethod.Config"/>.</summary>
    public IList<string> Endpoints { get; } = [];

    /// <summary>The DNS name, or the value of <c>{0}</c> in <see cref="PodSelector"/>.</summary>
    public string Service { get; set; } = "akkakv";

    /// <summary>The label selector of the pods.</summary>
    public string PodSelector { get; set; } = "app={0}";

    /// <summary>The namespace of the pods; null is that of the service account.</summary>
    public string? Namespace { get; set; }

    /// <summary>The directory with the token and the namespace of the pod's service account.</summary>
    public string ServiceAccount { get; set; } = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>How long the result of discovery must stay the same before a program founds an Akka cluster.</summary>
    public int StableMillis { get; set; } = 5000;

    /// <summary>How long a stopping program serves while it reports "not ready". The load balancer must notice in this time.</summary>
    public int DrainMillis { get; set; } = 5000;

    internal IEnumerable<string> Errors()
    {
        if (Uri.CheckHostName(Host) is UriHostNameType.Unknown or UriHostNameType.IPv6 || Host == "0.0.0.0")
            yield return $"Management:Host must be the name or IPv4 address at which the others reach this program; found '{Host}'.";
        if (Port is < 1 or > IPEndPoint.MaxPort)
            yield return $"Management:Port must be 1 to {IPEndPoint.MaxPort}; found {Port}.";
        if (Founders < 1)
            yield return $"Management:Founders must be at least 1; found {Founders}.";
        if (StableMillis < 0 || DrainMillis < 0)
            yield return $"Management:StableMillis and DrainMillis must be at least 0; found {StableMillis} and {DrainMillis}.";
        if (string.IsNullOrWhiteSpace(Service))
            yield return "Management:Service must be a DNS name or the value of a label; found none.";
        foreach (string endpoint in Endpoints.Where(endpoint => !IsEndpoint(endpoint)))
            yield return $"Management:Endpoints must each be host:port; found '{endpoint}'.";
        if (Discovery == DiscoveryMethod.Config && Endpoints.Count < Founders)
            yield return $"Management:Endpoints must list at least {Founders} programs (Management:Founders); found {Endpoints.Count}.";
        if (Discovery == DiscoveryMethod.Config && Founders >= 1 && Founders <= Endpoints.Count / 2)
            yield return $"Management:Founders must exceed half of the {Endpoints.Count} endpoints, to prevent a split; found {Founders}.";
        if (Discovery == DiscoveryMethod.Kubernetes && !File.Exists(Path.Combine(ServiceAccount, "token")))
            yield return $"{ServiceAccount} has no token, so discovery cannot list the pods. Set automountServiceAccountToken in the pod.";
    }

    private static bool IsEndpoint(string text) =>
        Uri.TryCreate($"tcp://{text}", UriKind.Absolute, out Uri? uri) && uri is { Port: > 0, PathAndQuery: "/" };
}
