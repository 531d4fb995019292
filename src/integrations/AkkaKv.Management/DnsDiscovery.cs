using System.Net;
using System.Net.Sockets;
using Akka.Discovery;

namespace AkkaKv.Management;

/// <summary>Discovery by the A records of a name. It uses the system's resolver, so search domains and the hosts file apply.</summary>
internal sealed class DnsDiscovery : ServiceDiscovery
{
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(lookup.ServiceName, AddressFamily.InterNetwork).WaitAsync(resolveTimeout);
        return new Resolved(lookup.ServiceName, addresses.Select(address => new ResolvedTarget(address.ToString(), port: null, address)));
    }
}
