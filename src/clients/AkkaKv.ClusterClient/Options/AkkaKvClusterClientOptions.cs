using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;

namespace AkkaKv.ClusterClient.Options;

/// <summary>The contacts and time limits of an <see cref="AkkaKvClusterClient"/>.</summary>
public sealed record AkkaKvClusterClientOptions
{
    internal const string GatewayPath = "/user/akkakv-gateway";

    private const string Receptionist = "/system/receptionist";

    // Only the requests for a link wait for a contact, and only the newest of them matter.
    private const int ProbesMax = 16;

    /// <summary>
    /// The actor systems to ask first, each <c>akka.tcp://system@host:port</c>. One that answers names the others.
    /// </summary>
    public required IReadOnlyList<string> Contacts { get; init; }

    /// <summary>The time for one call with all its attempts. Default: 10 s, enough to find another contact and ask again.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time after which a read or a request for ids is sent again. A write is sent once. Default: 3 s, longer than the
    /// cluster's own deadline of 2 s, so that its response arrives. A call with a longer
    /// <see cref="Api.RequestOptions.Timeout"/> waits that long and one second more.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The largest number of attempts of one call. Default: 6.</summary>
    public int AttemptsMax { get; init; } = 6;

    /// <summary>
    /// The most calls under way. A further one of <see cref="Api.IAkkaKvClient"/> waits up to <see cref="Deadline"/> for a place, and
    /// any other is refused as busy. Default: 1,000.
    /// </summary>
    public int RequestsMax { get; init; } = 1_000;

    /// <summary>The pause between heartbeats to the contact. Default: 500 ms.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The contact is replaced when it is silent for longer than this and one heartbeat interval. Default: 2 s, so that a
    /// contact that dies costs about 3 s. A contact that was only slow costs nothing: its responses still arrive.
    /// </summary>
    public TimeSpan AcceptableHeartbeatPause { get; init; } = TimeSpan.FromSeconds(2);

    // These settings are the client's own: the section akka.cluster.client of the program is neither read nor changed.
    // The reconnect timeout must be off: Akka.NET 1.5.73 starts one timer of it for each message while it has no contact,
    // and cancels only one of them.
    internal ClusterClientSettings ToSettings() => ClusterClientSettings.Create(ConfigurationFactory
        .ParseString(FormattableString.Invariant($"""
            heartbeat-interval = {HeartbeatInterval.TotalMilliseconds}ms
            acceptable-heartbeat-pause = {AcceptableHeartbeatPause.TotalMilliseconds}ms
            establishing-get-contacts-interval = {HeartbeatInterval.TotalMilliseconds}ms
            refresh-contacts-interval = 10s
            reconnect-timeout = off
            use-legacy-serialization = off
            buffer-size = {ProbesMax}
            """))
        .WithFallback(ClusterClientReceptionist.DefaultConfig().GetConfig("akka.cluster.client")))
        .WithInitialContacts(ContactPaths());

    internal void Check()
    {
        Require(Contacts.Count > 0, "At least one contact is required; found none. Name one such as akka.tcp://system@10.0.0.1:7201.");
        foreach (string contact in Contacts)
        {
            Require(
                ActorPath.TryParse(contact + Receptionist, out ActorPath path) && path.Address.HasGlobalScope,
                $"A contact must be akka.tcp://system@host:port; found \"{contact}\".");
        }

        Require(AttemptsMax >= 1, $"{nameof(AttemptsMax)} must be at least 1; found {AttemptsMax}.");
        Require(RequestsMax >= 1, $"{nameof(RequestsMax)} must be at least 1; found {RequestsMax}.");
        Require(AttemptTimeout > TimeSpan.Zero, $"{nameof(AttemptTimeout)} must be more than 0; found {AttemptTimeout}.");
        Require(Deadline >= AttemptTimeout, $"{nameof(Deadline)} must be at least {nameof(AttemptTimeout)}; found {Deadline}.");
        Require(HeartbeatInterval > TimeSpan.Zero, $"{nameof(HeartbeatInterval)} must be more than 0; found {HeartbeatInterval}.");
        Require(
            AcceptableHeartbeatPause > TimeSpan.Zero,
            $"{nameof(AcceptableHeartbeatPause)} must be more than 0; found {AcceptableHeartbeatPause}.");
    }

    private ImmutableHashSet<ActorPath> ContactPaths() => [.. Contacts.Select(contact => ActorPath.Parse(contact + Receptionist))];

    private static void Require(bool condition, string message)
    {
        if (!condition)
            throw new ArgumentException(message);
    }
}
