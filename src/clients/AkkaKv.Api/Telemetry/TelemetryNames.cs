namespace AkkaKv.Api.Telemetry;

/// <summary>The names in spans and metrics. Source: OpenTelemetry semantic conventions 1.33, "Database".</summary>
internal static class TelemetryNames
{
    /// <summary>The meter and the activity source of a node.</summary>
    public const string NodeSource = "AkkaKv";

    /// <summary>The meter and the activity source of a client.</summary>
    public const string ClientSource = "AkkaKv.Client";

    public const string System = "db.system.name";
    public const string Operation = "db.operation.name";
    public const string Collection = "db.collection.name";
    public const string ErrorType = "error.type";
    public const string ServerAddress = "server.address";
    public const string ServerPort = "server.port";
    public const string Protocol = "akkakv.protocol";
    public const string Outcome = "akkakv.outcome";
    public const string Node = "akkakv.node";

    /// <summary>The value of <see cref="System"/>.</summary>
    public const string Product = "akkakv";

    /// <summary>Replaces a value that could make the number of time series unbounded.</summary>
    public const string Other = "_OTHER";
}
