using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace AkkaKv.Cli.Doctor;

/// <summary>Masks every string value of a JSON document: the known secrets, and text that has the form of one.</summary>
internal sealed partial class SecretMask(IEnumerable<string?> known) : JsonConverter<string>
{
    private const string Mask = "***";

    private const string Token = @"\bakv_[\w-]+";
    private const string UrlLogin = @"(?<=://)[^\s/]+(?=@)";

    // 32 bytes in Base64, as in the file of the encryption keys.
    private const string RawKey = "(?<![a-z0-9+/])[a-z0-9+/]{43}=";

    // Kubernetes has the name of a variable on one line, and its value on the next.
    private const string Variable = @"(?<=(?:password|secret|token|key)[""']?\s{1,80}value:).+";

    // A value may contain spaces and quotes, so the rest of its line is masked.
    private const string Named =
        @"(?<=(?:password|pwd|secret|token|authorization|headers|(?:access|account|api)_?key)[""']? {0,40}[:=]"
        + @"|--[\w:]*(?:password|secret) ).+";

    private readonly string[] _known =
        [.. known.OfType<string>().Where(static secret => secret.Length > 0).OrderByDescending(static secret => secret.Length)];

    public string Apply(string text)
    {
        // The key comes first, because a name before it would mask only its first line.
        string rest = Secret().Replace(PrivateKey().Replace(text, Mask), Mask);
        foreach (string secret in _known)
            rest = rest.Replace(secret, Mask, StringComparison.Ordinal);
        return rest;
    }

    public override string? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString();

    public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(Apply(value));

    [GeneratedRegex($"{Named}|{Variable}|{Token}|{UrlLogin}|{RawKey}", RegexOptions.IgnoreCase, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Secret();

    [GeneratedRegex(
        @"-----BEGIN [A-Z ]*PRIVATE KEY-----(?s:.*?)(?:-----END [A-Z ]*-----|\z)", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex PrivateKey();
}
