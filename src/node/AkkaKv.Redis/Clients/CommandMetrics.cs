using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.Redis.Clients;

/// <summary>Records the commands of one client.</summary>
/// <param name="isKnown">Whether the protocol has a command of this name. Clients must not invent labels.</param>
internal sealed class CommandMetrics(RedisClient client, string protocol, Func<string, bool> isKnown)
{
    private static readonly RequestFailure OtherFailure = new(TelemetryNames.Other, KvOutcome.NotAttempted);

    private static readonly RequestFailure[] Failures =
    [
        new("INDETERMINATE", KvOutcome.Indeterminate),
        .. "BUSY ERR ERROR CLIENT_ERROR CROSSSLOT EXECABORT LOADING NOAUTH NOPERM NOPROTO NOSCRIPT OOM TRYAGAIN WRONGPASS WRONGTYPE"
            .Split(' ').Select(static kind => new RequestFailure(kind, KvOutcome.NotAttempted)),
    ];

    private readonly RequestMetrics _metrics = client.Node.Gate.Metrics;
    private CommandCount? _latest;

    public void Record(string command, Reply reply, TimeSpan time)
    {
        RequestFailure? failure = reply.IsError ? FailureOf(reply.Bytes.Span[1..]) : null;
        if (protocol == "redis")
        {
            if (_latest is null || _latest.Name != command)
                _latest = client.Node.Counts.Of(isKnown(command) ? command : "unknown");
            _latest.Add(reply, time);
            if (failure is { Type: var kind })
                client.Node.Counts.AddError(kind);
        }

        if (!_metrics.IsEnabled)
            return;

        // Without a login a client must not use up the time series either.
        bool isNamed = isKnown(command) && (failure is null || !client.Login.IsMissing);
        _metrics.Record(protocol, isNamed ? command : TelemetryNames.Other, time, failure);
    }

    private static RequestFailure FailureOf(ReadOnlySpan<byte> error)
    {
        ReadOnlySpan<byte> kind = error[..Math.Max(0, error.IndexOfAny(" \r"u8))];
        foreach (RequestFailure failure in Failures)
        {
            if (Ascii.Equals(kind, failure.Type))
                return failure;
        }

        return OtherFailure;
    }
}
