using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Node.Remoting;

/// <summary>
/// Secures the Akka.Remote of one actor system with a node certificate. Put <see cref="Config"/> before the program's HOCON. Addresses
/// then begin with <c>akka.ssl.tcp://</c>. With Akka.Hosting, <c>WithAkkaKvTls</c> does both.
/// </summary>
public sealed class AkkaKvTlsSetup : Setup
{
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly NodeCertificateOptions? _files;
    private readonly RepetitionLimiter _repetitions = new(linesMax: 1, kindsMax: 32, TimeProvider.System);
    private volatile NodeTls? _node;

    /// <param name="directory">It has <c>ca.crt</c> and <c>node.NAME.pem</c>. Changed files take effect within seconds.</param>
    /// <param name="name">The name in the certificate. It need not be a member's.</param>
    public AkkaKvTlsSetup(string directory, string name) => _files = new NodeCertificateOptions(Path.GetFullPath(directory), name);

    internal AkkaKvTlsSetup(NodeTls node) => _node = node;

    /// <summary>Makes AkkaKv's transport the only one. It reads its address and limits from <c>akka.remote.dot-netty.tcp</c>.</summary>
    public static Config Config { get; } = ConfigurationFactory.ParseString($"""
        akka.remote.enabled-transports = ["akka.remote.dot-netty.tcp"]
        akka.remote.dot-netty.tcp.transport-class = "{TransportClass}"
        """);

    internal static string TransportClass => $"{typeof(TlsTransport).FullName}, AkkaKv.Node";

    /// <summary>Set when Akka.Remote has read the files.</summary>
    internal NodeTls? Started { get; private set; }

    internal static AkkaKvTlsSetup? Of(ActorSystem system) =>
        system.Settings.Setup.Get<AkkaKvTlsSetup>() is { HasValue: true } setup ? setup.Value : null;

    /// <summary>Uses the revocations and the audit log of an embedded node, which starts after Akka.Remote.</summary>
    internal void Attach(NodeTls node) => _node = node;

    /// <exception cref="CertificateException">A file is missing or unusable.</exception>
    internal NodeTls Start(ActorSystem system)
    {
        if (_files is null)
            return _node!;
        ILoggingAdapter log = Logging.GetLogger(system, typeof(TlsTransport));
        var certificates = new NodeCertificates(_files with { Warn = text => log.Warning("{0}", text) }, TimeProvider.System)
        {
            IsRevoked = serial => _node?.Certificates.IsRevoked(serial) ?? false,
        };
        system.Scheduler.Advanced.ScheduleRepeatedly(ReloadInterval, ReloadInterval, () => _ = Task.Run(certificates.Reload));
        return Started = new NodeTls(certificates, refusal => Audit(refusal, log), TimeProvider.System);
    }

    private void Audit(AuditEvent refusal, ILoggingAdapter log)
    {
        if (_node is { } node)
        {
            node.Refuse(refusal.Source, refusal.User, refusal.Detail);
        }
        else if (_repetitions.TryPass($"{refusal.Source.Address}", out long leftOut))
        {
            log.Warning("Refused {0}: {1}", refusal.Source.Address, RepetitionLimiter.WithCount(VisibleText.Of(refusal.Detail), leftOut));
        }
    }
}
