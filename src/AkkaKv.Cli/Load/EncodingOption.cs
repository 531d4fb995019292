using System.CommandLine;
using System.Text;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary><c>--encoding</c>. The bytes of a file do not show which code page it has, so none is guessed.</summary>
internal sealed class EncodingOption : Option<string?>
{
    public const string NotUtf8 = "it has bytes that are not UTF-8. Name the file's encoding, as in --encoding windows-1252";

    public EncodingOption()
        : base("--encoding")
    {
        Description = "The file's code page, such as windows-1252. UTF-8, UTF-16 and UTF-32 are detected.";
        HelpName = "NAME";
    }

    /// <returns>Null for UTF-8.</returns>
    public Encoding? Read(ParseResult parse)
    {
        if (parse.GetValue(this) is not { } name)
            return null;
        try
        {
            Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
            Encoding named = Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
            return named is UTF8Encoding ? null : named;
        }
        catch (Exception unknown) when (unknown is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"--encoding must be a name such as utf-8, windows-1252, macintosh or shift_jis; found \"{name}\"");
        }
    }
}
