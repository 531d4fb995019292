using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>One URL and the client's state about it. Safe for concurrent use.</summary>
internal sealed class NodeEndpoint(Uri url, AkkaKvClientOptions options, TimeProvider time)
{
    private volatile bool _hasFailed;

    public Uri Url => url;

    /// <summary>The text before a request's path. A program that serves the node may use a prefix.</summary>
    public string Root { get; } = url.GetLeftPart(UriPartial.Path).TrimEnd('/');

    public EndpointHealth Health { get; } = new(options, time);

    public RequestSlots Slots { get; } = new(options.ConnectionsPerEndpointMax);

    public Http2Support Http2 { get; } = new(time);

    /// <summary>True for a URL that a node has reported, and that the options do not list.</summary>
    public bool IsDiscovered { get; init; }

    /// <summary>Null until the ring is known, and without datacenters.</summary>
    public string? Datacenter { get; set; }

    /// <summary>Its node is in another datacenter than the client, so it is used only when the near ones fail.</summary>
    public bool IsFar { get; set; }

    /// <summary>The latest search for a responding endpoint that began at this one. Concurrent writes share it.</summary>
    public Task<Attempt>? Proof { get; set; }

    /// <summary>After a failure another cluster may have a discovered URL, so it stays suspect until discovery replaces it.</summary>
    public bool IsSuspect => (IsDiscovered && _hasFailed) || Health.IsSuspect;

    public bool IsProven => !IsSuspect && Health.HasJustAnswered;

    public void Fail()
    {
        _hasFailed = true;
        Health.Fail();
    }
}
