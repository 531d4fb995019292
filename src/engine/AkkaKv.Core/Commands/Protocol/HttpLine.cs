using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>A web page can make a browser send commands as the body of a request. With DNS rebinding, it also chooses the method.</summary>
internal static class HttpLine
{
    /// <summary>True for the first line of an HTTP request, and for the header that each one has.</summary>
    public static bool Matches(ReadOnlySpan<byte[]> parts) =>
        (parts is [_, [(byte)'/', ..], var version] && version.AsSpan().StartsWith("HTTP/1."u8))
        || (parts is [var name, ..] && Ascii.EqualsIgnoreCase(name, "host:"u8));
}
