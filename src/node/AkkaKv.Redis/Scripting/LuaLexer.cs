using System.Text.RegularExpressions;

namespace AkkaKv.Redis.Scripting;

/// <summary>Splits source of Lua 5.1 into tokens. Malformed ones pass, for the compiler to report.</summary>
internal sealed partial class LuaLexer(string source)
{
    private int _at;

    /// <summary>The present token; empty at the end.</summary>
    public string Token { get; private set; } = "";

    /// <summary>The white space and the comments before it.</summary>
    public string Space { get; private set; } = "";

    public bool IsString => Token is ['"' or '\'', ..] or ['[', _, ..];

    public bool IsNumber => Token is [>= '0' and <= '9', ..] or ['.', >= '0' and <= '9', ..];

    public bool IsName => Token is [var first, ..] && (char.IsAsciiLetter(first) || first == '_')
        && Token is not ("and" or "break" or "do" or "else" or "elseif" or "end" or "false" or "for" or "function" or "if" or "in"
            or "local" or "nil" or "not" or "or" or "repeat" or "return" or "then" or "true" or "until" or "while");

    [GeneratedRegex(@"\G(?:[A-Za-z_][A-Za-z0-9_]*|\.?[0-9][0-9.]*(?:[eE][+-]?)?[A-Za-z0-9_]*|\.{1,3}|[=~<>]=|[\s\S]|\z)", 0, -1)]
    private static partial Regex ShortToken { get; }

    public void Advance()
    {
        int start = _at;
        while (EndOfSpace() is var end && end > _at)
            _at = end;
        (Space, start) = (source[start.._at], _at);
        _at = EndOfLongBracket(_at) ?? EndOfQuotes() ?? (_at + ShortToken.Match(source, _at).Length);
        Token = source[start.._at];
    }

    private int EndOfSpace() => source.AsSpan(_at) switch
    {
        [' ' or (>= '\t' and <= '\r'), ..] => _at + 1,
        ['-', '-', ..] rest => EndOfLongBracket(_at + 2) ?? (rest.IndexOfAny('\r', '\n') is >= 0 and var end ? _at + end : source.Length),
        _ => _at,
    };

    private int? EndOfLongBracket(int at)
    {
        if (source.AsSpan(at) is not ['[', .. var rest] || rest.IndexOfAnyExcept('=') is not (>= 0 and var level) || rest[level] != '[')
            return null;
        int end = source.IndexOf($"]{rest[..level]}]", at, StringComparison.Ordinal);
        return end < 0 ? source.Length : end + level + 2;
    }

    private int? EndOfQuotes()
    {
        if (source.AsSpan(_at) is not [('"' or '\'') and var quote, ..])
            return null;
        int at = _at + 1;
        while (at < source.Length && source[at] != quote)
            at += source[at] == '\\' ? 2 : 1;
        return Math.Min(at + 1, source.Length);
    }
}
