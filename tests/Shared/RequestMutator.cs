using System.Text.RegularExpressions;

namespace AkkaKv.Tests.Shared;

/// <summary>Replaces or repeats some parts of an HTTP request.</summary>
internal static class RequestMutator
{
    public static readonly string[] Parts =
    [
        "", "%", "%0", "%00", "%ff", "%2F", "..", "/", "?", "&", "=", ",", ";", "-1", "0", "1e999", "99999999999999999999", "NaN", "null",
        "[", "{}", "\"", "\\ud800", "\u00ff", "\0", new('9', 400),
    ];

    // Splits at the characters that structure a request, so that a change replaces a name, a value or a separator.
    public static string Change(Random random, string text)
    {
        string[] tokens = Regex.Split(text, """([/?&=;,"{}\[\]]|: | |\r\n)""");
        for (int changes = random.Next(1, 3); changes > 0; changes--)
        {
            int at = random.Next(tokens.Length);
            if (tokens[at] != "\r\n")
                tokens[at] = random.Next(4) == 0 ? tokens[at] + tokens[at] : random.GetItems(Parts, 1)[0];
        }

        return string.Concat(tokens);
    }
}
