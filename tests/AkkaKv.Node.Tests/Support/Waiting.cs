namespace AkkaKv.Node.Tests.Support;

internal static class Waiting
{
    /// <summary>Far more than anything here takes; only a hang reaches it.</summary>
    public static readonly TimeSpan Max = TimeSpan.FromSeconds(60);
}
