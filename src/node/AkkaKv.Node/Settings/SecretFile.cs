using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Node.Settings;

/// <summary>A secret setting with the value <c>file:PATH</c>, for the secrets of Docker, Kubernetes and systemd.</summary>
internal static class SecretFile
{
    private const string Prefix = "file:";
    private const int BytesMax = 4096;

    public static bool IsPath(string text) => text.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Replaces such a value by the file's text without its last line break, and leaves others unchanged.</summary>
    /// <returns>Null, or the error.</returns>
    public static string? Resolve(ref SettingValue value)
    {
        if (!IsPath(value.Text))
            return null;
        try
        {
            string text = SmallFile.Read(value.Text[Prefix.Length..], SmallFile.Text);
            if (Encoding.UTF8.GetByteCount(text) > BytesMax)
                return $"The file of {value.Name} must have at most {BytesMax} bytes of UTF-8 ({value.Origin}). Correct it.";
            value = value with { Text = text.TrimEnd('\r', '\n') };
            return null;
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return $"The file of {value.Name} cannot be read ({value.Origin}): {unreadable.Message} Correct its path or its permissions.";
        }
    }
}
