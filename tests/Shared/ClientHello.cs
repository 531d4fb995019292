using System.Net.Security;

namespace AkkaKv.Tests.Shared;

internal static class ClientHello
{
    /// <summary>The first message of a real client.</summary>
    public static async Task<byte[]> BytesAsync()
    {
        using var sent = new MemoryStream();
        await using var client = new SslStream(sent);
        await Should.ThrowAsync<IOException>(() => client.AuthenticateAsClientAsync("localhost"));
        return sent.ToArray();
    }
}
