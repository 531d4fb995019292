namespace AkkaKv.Commands.Protocol;

/// <summary>The limits of a client that must log in and has not done so.</summary>
internal static class BeforeLogin
{
    /// <summary>HELLO with all its options has seven.</summary>
    public const int PartsMax = 10;

    /// <summary>A password has at most 1 KiB.</summary>
    public const int BytesMax = 4 << 10;

    /// <summary>It bounds the replies that wait for the client, and its audit events.</summary>
    public const int RequestsMax = 32;

    public static string Limits => $"before a login, a command may have {PartsMax} parts and {BytesMax} bytes. Log in first.";
}
