using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Host.AkkaNet.Gateway;
using Current = AkkaKv.Node.Hosting;

namespace AkkaKv.Host.AkkaNet.Hosting;

[Obsolete("Use AkkaKv.Node.Hosting.AkkaKvExtension.")]
public sealed class AkkaKvExtension : IExtension
{
    private readonly Current.AkkaKvExtension _current;

    private AkkaKvExtension(ExtendedActorSystem system)
    {
        _current = Current.AkkaKvExtension.Of(system);
        Gateway = system.SystemActorOf<AkkaKvGateway>("akkakv-obsolete-gateway");
    }

    public IAkkaKv Door => Adapt(_current.Api);

    public IActorRef Gateway { get; }

    public static AkkaKvExtension Of(ActorSystem system) => system.WithExtension<AkkaKvExtension, Provider>();

    public Task StartAsync(AkkaKvOptions options) => _current.StartAsync(options.ToCurrent());

    internal static IAkkaKv Adapt(IAkkaKvNode node) => new AkkaKvAdapter(node, node, node);

    public sealed class Provider : ExtensionIdProvider<AkkaKvExtension>
    {
        public override AkkaKvExtension CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
