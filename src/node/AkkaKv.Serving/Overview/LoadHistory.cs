using AkkaKv.Api.Overview;

namespace AkkaKv.Serving.Overview;

/// <summary>The last minutes of the cluster's figures, oldest first.</summary>
internal sealed record LoadHistory(IReadOnlyList<LoadSample> Samples);

/// <summary>The rates of one interval, per second. The gossip is that of each member, and phi is the responding node's opinion.</summary>
internal sealed record LoadSample(
    DateTimeOffset At,
    double Requests,
    double Errors,
    IReadOnlyList<OperationLoad> Operations,
    IReadOnlyDictionary<string, double> Gossip,
    IReadOnlyDictionary<string, double>? Phi);

/// <summary>One member's share of a <see cref="LoadSample"/>.</summary>
internal sealed record MemberPast(
    TimeSpan Age,
    double Requests,
    double Errors,
    double Gossip,
    IReadOnlyList<OperationLoad> Operations,
    IReadOnlyDictionary<string, double> Phi);
