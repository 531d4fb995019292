using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using AkkaKv.Node.Options;

namespace AkkaKv.Node.Settings;

/// <summary>The requirement on a setting's value: a text for people, and a check.</summary>
internal sealed partial record SettingRule(string Required, Func<string, bool> Holds)
{
    public static SettingRule Text { get; } = new("some text", text => text.Length > 0);

    public static SettingRule Name { get; } =
        new("1 to 64 of the characters a-z A-Z 0-9 . _ - (the first a letter or digit)", text => NamePattern().IsMatch(text));

    public static SettingRule Zone { get; } =
        new("empty, or 1 to 64 of the characters a-z A-Z 0-9 . _ -", text => text.Length == 0 || NamePattern().IsMatch(text));

    public static SettingRule Secret { get; } = new(
        "at least 16 characters, and not the example of an earlier manual",
        text => text.Length >= 16 && text != "at least sixteen characters, the same everywhere");

    public static SettingRule HostPort { get; } = new("host:port, as in 127.0.0.1:7101", text => Split(text) is not null);

    public static SettingRule HttpUrl { get; } = new("a URL, as in http://127.0.0.1:7001", text => AsUrl(text) is not null);

    /// <summary>A program may serve the HTTP API below a prefix.</summary>
    public static SettingRule ProgramUrl { get; } = new(
        "a URL, as in http://127.0.0.1:5000/akkakv",
        text => Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "" });

    public static SettingRule HttpUrls { get; } = new(
        "one or more URLs separated by commas, as in http://10.0.0.1:7001,http://10.0.0.2:7001",
        text => AsUrls(text) is { Count: > 0 } urls && urls.All(url => url is not null));

    public static SettingRule HostPorts { get; } = new(
        "one or more host:port separated by commas, as in 10.0.0.1:7101,10.0.0.2:7101",
        text => text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is { Length: > 0 } all
            && all.All(each => Split(each) is not null));

    public static SettingRule AddressPort { get; } = new(
        "an IP address and a port, as in 127.0.0.1:7001 or 0.0.0.0:7001",
        text => text.Contains(':', StringComparison.Ordinal) && IPEndPoint.TryParse(text, out var point) && point.Port > 0);

    public static SettingRule Weight { get; } = new(
        "a number more than 0 and at most 1000",
        text => double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var weight)
            && weight is > 0 and <= 1000);

    public static SettingRule CollectorUrl { get; } = new(
        "an http or https URL, as in http://127.0.0.1:4318",
        text => Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.Host.Length > 0);

    public static SettingRule Window { get; } =
        new("a part of each day in UTC, as in 01:00-05:30 or 22:00-04:00", text => AsWindow(text) is not null);

    public static SettingRule Number(int min, int max) => new(
        $"a number from {min} to {max}",
        text => double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && number >= min
            && number <= max);

    public static SettingRule Whole(long min, long max) => new(
        $"a whole number from {min} to {max}",
        text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max);

    /// <summary>A number, or <see cref="NodeBudget.Auto"/> for what the process allows.</summary>
    public static SettingRule WholeOrAuto(long min, long max)
    {
        SettingRule whole = Whole(min, max);
        return new SettingRule($"{NodeBudget.Auto} or {whole.Required}", text => text == NodeBudget.Auto || whole.Holds(text));
    }

    public static SettingRule PowerOfTwo(int max) => new(
        $"a power of two from 1 to {max}",
        text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= 1
            && number <= max
            && int.IsPow2(number));

    public static SettingRule OneOf(params string[] words) => new(
        "one of " + string.Join(", ", words),
        text => words.Contains(text, StringComparer.OrdinalIgnoreCase));

    /// <summary>The spelling that the rule takes for a text with padding, or for a number such as 8.5E+00; else the text.</summary>
    public string Normalize(string text)
    {
        if (Holds(text))
            return text;
        string plain = text.Trim(' ');

        // 1.000 is a thousand in many countries.
        bool isAmbiguous = plain is [.., '.', '0', '0', '0'];
        if (!isAmbiguous && decimal.TryParse(plain, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number))
            plain = number.ToString("0.############################", CultureInfo.InvariantCulture);
        return Holds(text.Trim(' ')) ? text.Trim(' ') : Holds(plain) ? plain : text;
    }

    /// <summary>The two halves of host:port, or null.</summary>
    public static (string Host, int Port)? Split(string text) =>
        PeerEndpoint.TryParse(node: default, text) is { } parsed && Uri.CheckHostName(parsed.Host) != UriHostNameType.Unknown
            ? (parsed.Host, parsed.Port)
            : null;

    /// <summary>An http or https URL without a path, or null. It has no login, which logs and reports would show.</summary>
    public static Uri? AsUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
            && url.Scheme is "http" or "https"
            && url is { PathAndQuery: "/", UserInfo: "" }
            && url.Host.Length > 0 ? url : null;

    /// <summary>Each URL of a list, null where it is none.</summary>
    public static IReadOnlyList<Uri?> AsUrls(string text) =>
        [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(AsUrl)];

    /// <summary>The two ends of a window of the day, or null.</summary>
    public static (TimeOnly From, TimeOnly To)? AsWindow(string text) =>
        text.Split('-') is [var from, var to] && Time(from) is { } begin && Time(to) is { } end ? (begin, end) : null;

    private static TimeOnly? Time(string text) =>
        TimeOnly.TryParseExact(text, "HH:mm", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time) ? time : null;

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9._-]{0,63}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NamePattern();
}
