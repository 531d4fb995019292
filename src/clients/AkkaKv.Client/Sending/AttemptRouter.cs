using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>Chooses the endpoints for one attempt of a call.</summary>
/// <remarks>
/// An endpoint that hangs delays only calls that it is already handling. A read is also sent to a second endpoint when the first does
/// not respond. A write must not be sent twice, so it goes only to an endpoint that has just responded. If there is none, a
/// read of /ready finds one.
/// </remarks>
internal sealed class AttemptRouter(
    AkkaKvClientOptions options, TimeProvider time, EndpointRing endpoints, EndpointSender sender, Action countHedge)
{
    private readonly RingDiscovery _discovery = new(options, time, endpoints, sender);

    /// <summary>The first attempt goes to an owner. Later ones go to any node, because the owner may be cut off from the others.</summary>
    public Task<Attempt> SendAsync(CallShape shape, bool isFirst, Deadline deadline, CancellationToken cancellation)
    {
        if (shape.KeyHash is not null || shape.Endpoint is not null)
            _discovery.Use();
        NodeEndpoint? pinned = isFirst && shape.WrittenAt is not null ? Array.Find(endpoints.Listed, static one => !one.IsSuspect) : null;
        pinned ??= isFirst && shape.Affinity is { } affinity ? endpoints.Preferred(affinity) : null;
        NodeEndpoint next = pinned ?? shape.Endpoint ?? endpoints.Next(isFirst ? shape.KeyHash : null);
        if (options.UseHttp2 && !next.IsSuspect && next.Http2.TryBeginProbe())
            _ = ProbeHttp2Async(next);
        if (endpoints.Count == 1)
            return sender.SendAsync(next, shape, deadline, cancellation);
        foreach (NodeEndpoint listed in endpoints.Listed)
        {
            if (listed.Health.TryBeginProbe())
                _ = ProbeAsync(listed);
        }

        if (shape.MayHedge)
            return HedgeAsync(next, shape, deadline, cancellation);
        return next.IsProven ? sender.SendAsync(next, shape, deadline, cancellation) : SendProvenAsync(next, shape, deadline, cancellation);
    }

    /// <summary>Sends a write to an endpoint that has just responded. If none is ready, sends it to one that responded.</summary>
    private async Task<Attempt> SendProvenAsync(NodeEndpoint endpoint, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        NodeEndpoint? responding = null;
        for (int check = 1; !endpoint.IsProven; check++)
        {
            Attempt proof = await ProveAsync(endpoint, deadline, cancellation).ConfigureAwait(false);
            responding = proof.Received is { } received ? endpoints.Find(received.Endpoint) ?? endpoints.Next() : responding;
            if (responding is null)
                return proof with { NothingSent = true };
            if (proof.Received is null || check >= endpoints.Count)
                return await sender.SendAsync(responding, shape, deadline, cancellation).ConfigureAwait(false);
            endpoint = responding.IsProven ? responding : endpoints.Next();
        }

        return await sender.SendAsync(endpoint, shape, deadline, cancellation).ConfigureAwait(false);
    }

    // Two threads may both start a search, which costs one more probe.
    private async Task<Attempt> ProveAsync(NodeEndpoint endpoint, Deadline deadline, CancellationToken cancellation)
    {
        if (endpoint.Proof is not { IsCompleted: false } proof)
            endpoint.Proof = proof = HedgeAsync(endpoint, sender.Probe, new Deadline(options.Deadline, time), CancellationToken.None);
        TimeSpan left = deadline.Left;
        try
        {
            return await proof.WaitAsync(left, time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new Attempt(null, ClientErrors.Timeout(endpoint.Url, left, isRead: true));
        }
    }

    /// <summary>Sends a read, and sends it to further endpoints while the earlier ones do not respond. Uses the first response.</summary>
    private async Task<Attempt> HedgeAsync(NodeEndpoint first, CallShape shape, Deadline deadline, CancellationToken cancellation)
    {
        // The time in the queue does not count: the timers and the copies of thousands of waiting reads would keep it from draining.
        if (!sender.TryEnter(first, shape) && await sender.EnterAsync(first, deadline, cancellation).ConfigureAwait(false) is { } unsent)
            return unsent;
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        long since = time.GetTimestamp();
        Task<Attempt> attempt = sender.SendEnteredAsync(first, shape, deadline, answered.Token);
        await UntilSilenceAsync(attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompleted)
            return await attempt.ConfigureAwait(false);
        try
        {
            return await RaceAsync([first], [attempt], since, shape, deadline, answered.Token).ConfigureAwait(false);
        }
        finally
        {
            answered.Cancel();
        }
    }

    private async Task<Attempt> RaceAsync(
        List<NodeEndpoint> asked, List<Task<Attempt>> underWay, long since, CallShape shape, Deadline deadline, CancellationToken answered)
    {
        while (true)
        {
            if (underWay.Find(static attempt => attempt.IsCompleted) is { } ended)
            {
                underWay.Remove(ended);
                Attempt result = await ended.ConfigureAwait(false);
                if (underWay.Count == 0 || IsAnswer(result))
                    return result;
            }
            else if (!asked[^1].Health.HasAnsweredSince(since) && endpoints.NextBut(asked) is { } other)
            {
                countHedge();
                asked.Add(other);
                underWay.Add(sender.SendAsync(other, shape, deadline, answered));
            }

            // Each period counts alone: a node may respond to another call, and hang right after that.
            since = time.GetTimestamp();
            await UntilSilenceAsync(Task.WhenAny(underWay)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task UntilSilenceAsync(Task response) => response.WaitAsync(options.HedgeAfter, time);

    /// <summary>Checks in the background whether a suspect endpoint responds again.</summary>
    private async Task ProbeAsync(NodeEndpoint suspect)
    {
        try
        {
            var deadline = new Deadline(options.Deadline, time);
            await sender.SendAsync(suspect, sender.Probe, deadline, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            suspect.Health.EndProbe();
        }
    }

    private async Task ProbeHttp2Async(NodeEndpoint endpoint)
    {
        if (await sender.SendAsideAsync(endpoint, sender.Probe, usesHttp2: true).ConfigureAwait(false) is { Received: not null })
            endpoint.Http2.Prove();
    }

    /// <summary>True when another endpoint would give the same response.</summary>
    private static bool IsAnswer(Attempt attempt) => attempt.Error is not { Retryable: true } && !attempt.IsUntrusted;
}
