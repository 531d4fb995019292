using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>Sockets of the tests inside a namespace of the <see cref="NamespaceNetwork"/>.</summary>
internal static partial class NamespaceSockets
{
    /// <summary>A socket stays in the namespace that its thread had when it was created.</summary>
    public static Socket Create(int index)
    {
        using SafeHandle own = File.OpenHandle("/proc/thread-self/ns/net");
        using SafeHandle other = File.OpenHandle($"/var/run/netns/{NamespaceNetwork.SpaceOf(index)}");
        SetNamespace(other, 0).ShouldBe(0);
        try
        {
            return new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        }
        finally
        {
            SetNamespace(own, 0).ShouldBe(0);
        }
    }

    [LibraryImport("libc", EntryPoint = "setns")]
    private static partial int SetNamespace(SafeHandle space, int type);
}
