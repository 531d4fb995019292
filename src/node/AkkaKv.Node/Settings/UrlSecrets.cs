using System.Text.RegularExpressions;

namespace AkkaKv.Node.Settings;

/// <summary>Hides the parts of a URL that may be a password or a key: its login and its query.</summary>
internal static partial class UrlSecrets
{
    /// <summary>Works on malformed URLs too, because errors quote those. A text that is no URL stays unchanged.</summary>
    public static string Hide(string text) => Secret().Replace(text, "(secret)");

    [GeneratedRegex(@"(?<=://).*(?=@)|(?<=://.*\?).+|^[^/]*:[^/]*(?=@)", RegexOptions.Singleline, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Secret();
}
