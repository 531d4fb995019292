namespace Aspire.Hosting.ApplicationModel;

/// <summary>An AkkaKv cluster. It is running while its nodes are ready, so <c>WaitFor</c> waits until it serves.</summary>
public sealed class AkkaKvResource : Resource, IResourceWithConnectionString
{
    internal AkkaKvResource(string name, IReadOnlyList<ExecutableResource> nodes, ReferenceExpression urls)
        : base(name) => (Nodes, ConnectionStringExpression) = (nodes, urls);

    /// <summary>The processes, each with the endpoints <c>http</c>, <c>peer</c> and <c>akka</c>. None when the app is published.</summary>
    public IReadOnlyList<ExecutableResource> Nodes { get; }

    /// <summary>The URLs of the nodes, separated by commas.</summary>
    public ReferenceExpression ConnectionStringExpression { get; }

    /// <summary>The arguments of the command before those of the server; null for the dotnet tool.</summary>
    internal string[]? ServerArguments { get; set; }

    /// <summary>Runs the server once before the nodes start; null when the app is published.</summary>
    internal ExecutableResource? Setup { get; set; }

    /// <summary>The parent of the nodes' directories. Without <c>WithDataDirectory</c> it is null until the start.</summary>
    internal string? DataDirectory { get; set; }
}
