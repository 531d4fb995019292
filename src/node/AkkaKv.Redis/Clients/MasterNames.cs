using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The master names that clients have asked any Sentinel for. A client ignores announcements with other names.</summary>
internal sealed class MasterNames
{
    private const int CountMax = 64;
    private const int NameBytesMax = 256;

    private readonly Lock _lock = new();
    private readonly HashSet<byte[]> _names = new(BytesComparer.Instance);

    public byte[][] ToArray()
    {
        lock (_lock)
            return [.. _names];
    }

    public void Add(byte[] name)
    {
        // Spaces divide the fields of an announcement, so such a name could give the clients of another one a false address.
        if (name.Length > NameBytesMax || name.AsSpan().ContainsAnyInRange((byte)0, (byte)' '))
            return;
        lock (_lock)
        {
            if (_names.Count < CountMax)
                _names.Add(name);
        }
    }
}
