using System.CommandLine;
using System.Text;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary><c>--encoding</c>. The bytes of a file do not show which code page it has, so none is guessed.</summary>
internal sealed class EncodingOption : Option<string?>
{
    public EncodingOption()
        : base("--encoding")
    {
        Description = "The encoding of a file without a byte order mark, such as windows-1252. Default: utf-8";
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
