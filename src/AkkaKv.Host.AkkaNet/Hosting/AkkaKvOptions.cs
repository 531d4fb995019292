using Akka.Configuration;
using AkkaKv.Node.Events;
using AkkaKv.Node.Settings;
using Current = AkkaKv.Node.Hosting;

namespace AkkaKv.Host.AkkaNet.Hosting;

[Obsolete("Use AkkaKv.Node.Hosting.AkkaKvOptions.")]
public sealed record AkkaKvOptions
{
    private readonly Current.AkkaKvOptions _options;

    private AkkaKvOptions(Current.AkkaKvOptions options) => _options = options;

    public NodeSettings Settings => _options.Settings;

    public Action<NodeEvent>? Log { get; init; }

    public static AkkaKvOptions Of(IEnumerable<KeyValuePair<string, string>> settings, string origin = "options") =>
        new(Current.AkkaKvOptions.Of(settings, origin));

    public static AkkaKvOptions Of(NodeSettings settings) => new(Current.AkkaKvOptions.Of(settings));

    public static AkkaKvOptions FromHocon(Config config) => new(Current.AkkaKvOptions.FromHocon(config));

    internal Current.AkkaKvOptions ToCurrent() => _options with { Log = Log };
}
