using System.Text;

namespace AkkaKv.Redis.Scripting;

/// <summary>Rewrites source of Lua 5.1, which Redis runs, so that it means the same in Lua 5.4. Line numbers stay.</summary>
/// <remarks>
/// Lua 5.1 has no integers, so each numeral becomes a float, and no product wraps around. Lua 5.4 would concatenate that as "5.0", so
/// each operand of ".." passes through _TEXT. Only expressions and nesting are parsed; the compiler finds the syntax errors.
/// The two versions round "%" differently, so it becomes a call of _MOD.
/// A redis.call that is a statement passes through _UNREAD, so that the script need not wait for its reply.
/// </remarks>
internal sealed class LuaTranslator(string source)
{
    /// <summary>Longer sources are not compiled on an event loop.</summary>
    public const int QuickBytesMax = 2 << 10;

    private const int DepthMax = 200;

    // The compiler's time is quadratic in the length of a chain of jumps, and no hook stops it.
    private const int JumpsMax = 10_000;

    private readonly LuaLexer _lexer = new(source);
    private readonly List<string> _output = [];
    private readonly HashSet<string> _aliasesOfCall = [];
    private bool _mayBeginStatement;
    private int _depth;
    private int _jumps;
    private int _usesOfArg;
    private int _ellipses;

    private string Token => _lexer.Token;

    private bool IsAtUnary => Token is "not" or "-" or "#";

    private bool IsAtLiteral => _lexer.IsNumber || _lexer.IsString || Token is "nil" or "true" or "false" or "...";

    /// <exception cref="LuaException">The source exceeds a limit.</exception>
    public static byte[] Translate(ReadOnlySpan<byte> source)
    {
        if (source.Length > Script.BytesMax)
            throw new LuaException($"a script must have at most {Script.BytesMax} bytes");
        var translator = new LuaTranslator(Encoding.Latin1.GetString(source));
        translator.CopyNested(closer: "");
        return Encoding.Latin1.GetBytes(string.Concat(translator._output));
    }

    // Lua 5.1 drops the backslash of an escape that it does not know, such as \- and \x.
    private static string WithKnownEscapes(string quoted)
    {
        var text = new StringBuilder(quoted.Length);
        for (int at = 0; at < quoted.Length; at++)
        {
            if (quoted[at] == '\\' && at + 1 < quoted.Length && "abfnrtv\\\"'\r\n0123456789".Contains(quoted[++at]))
                text.Append('\\');
            text.Append(quoted[at]);
        }

        return text.ToString();
    }

    private static bool IsInteger(string numeral) =>
        numeral is ['0', 'x' or 'X', _, ..] ? numeral.Skip(2).All(char.IsAsciiHexDigit) : numeral.All(char.IsAsciiDigit);

    // Copies the present token, and all others up to the one that closes it.
    private void CopyNested(string closer)
    {
        if (++_depth > DepthMax)
            throw new LuaException("chunk has too many syntax levels");
        Copy();
        while (Token != closer && Token.Length > 0)
        {
            // In a table, a semicolon separates values.
            _mayBeginStatement &= closer is "" or "end";
            if (Token is "do" or "if")
                CopyNested("end");
            else if (IsAtUnary || IsAtLiteral || _lexer.IsName || Token is "function" or "(" or "{")
                CopyConcatenation(isField: closer == "}");
            else
                Copy();
        }

        Copy();
        _depth--;
    }

    // Comparisons, "and" and "or" bind less tightly, so they separate expressions as a comma does.
    private void CopyConcatenation(bool isField)
    {
        for (bool isOperand = false; ; isOperand = true)
        {
            (int first, bool isString) = (_output.Count + 1, _lexer.IsString);
            for (CopyProduct(); Token is "+" or "-"; CopyProduct())
                Copy();
            int tokens = (_output.Count + 1 - first) / 2;
            if ((isOperand || Token == "..") && tokens > (isString ? 1 : 0))
                Enclose(first, " _TEXT(");
            if (isField && Token == "=" && _output[^1] == "_GOTO")
                _output[^1] = "['goto']";
            if (Token != "..")
                return;
            Copy();
        }
    }

    private void CopyProduct()
    {
        (int first, int remainders) = (_output.Count + 1, 0);
        CopyPower();
        while (Token is "*" or "/" or "%")
        {
            int sign = _output.Count + 1;
            Copy();
            CopyPower();
            if (_output[sign] != "%")
                continue;
            if (++remainders > DepthMax)
                throw new LuaException("chunk has too many syntax levels");
            _output[sign] = ",";

            // The outer parentheses prevent a tail call, which would lose the line of an error.
            Enclose(first, "_MOD(");
            Enclose(first, "(");
        }
    }

    private void CopyPower()
    {
        for (CopyValue(); Token == "^"; CopyValue())
            Copy();
    }

    private void CopyValue()
    {
        while (IsAtUnary)
            Copy();
        if (IsAtLiteral)
            Copy();
        else if (Token == "function")
            CopyFunction();
        else if (Token == "{")
            CopyNested("}");
        else if (_lexer.IsName || Token == "(")
            CopyCallsAndFields();
    }

    // In Lua 5.1 a function also finds its variable arguments in the table "arg", unless it uses "...".
    private void CopyFunction()
    {
        (int first, int uses, int ellipses) = (_output.Count, _usesOfArg, _ellipses);
        CopyNested("end");
        if (_usesOfArg > uses && _ellipses == ellipses + 1 && _output.IndexOf(")", first) is > 0 and var end && _output[end - 2] == "...")
            _output[end] += " local arg = {n = _G.select('#', ...), ...};";
        _ellipses = ellipses;
    }

    private void CopyCallsAndFields()
    {
        // These libraries are partly written in Lua here. A tail call of them would lose the line that an error reports.
        (int first, bool isTailCall) = (_output.Count + 1, _output[^1] == "return" && Token is "redis" or "cjson");
        (bool isStatement, int last) = (_mayBeginStatement, 0);
        do
        {
            last = _output.Count + 1;
            if (Token is "." or ":")
                Copy();
            if (Token is "(" or "[" or "{")
                CopyNested(Token switch { "(" => ")", "[" => "]", _ => "}" });
            else
                Copy();
            if (_output is [.., ".", _, "_GOTO"])
                (_output[^3], _output[^1]) = ("", "['goto']");
        }
        while (_lexer.IsString || Token is "." or ":" or "(" or "[" or "{");
        if (isTailCall)
            Enclose(first, "(");
        else if (_output is [.., var alias, _, "=", _, "redis", _, ".", _, "call"])
            _aliasesOfCall.Add(alias);
        else if (isStatement && _output[last] == "(" && NamesCall(_output[first..last]))
            (_output[first], _output[last]) = ($" _UNREAD({_output[first]}", ")(");
    }

    private bool NamesCall(List<string> callee) =>
        callee is ["redis", _, ".", _, "call", _] || (callee is [var name, _] && _aliasesOfCall.Contains(name));

    private void Enclose(int first, string opener)
    {
        _output[first] = opener + _output[first];
        _output[^1] += ")";
    }

    // Each token adds two strings: its space and itself.
    private void Copy()
    {
        if (Token is "and" or "or" or "elseif" or "break" && ++_jumps > JumpsMax)
            throw new LuaException($"a script must have at most {JumpsMax} of 'and', 'or', 'elseif' and 'break'");
        _usesOfArg += Token == "arg" ? 1 : 0;
        _ellipses += Token == "..." ? 1 : 0;
        _output.Add(_lexer.Space);
        _output.Add(Token switch
        {
            // Ordinary names in Lua 5.1. An assignment to _ENV would outlast the run.
            "goto" => "_GOTO",
            "_ENV" => "_ENV_",
            ['"' or '\'', ..] => WithKnownEscapes(Token),
            _ => _lexer.IsNumber && IsInteger(Token) ? $"{Token}.0" : Token,
        });
        _mayBeginStatement =
            IsAtLiteral || _lexer.IsName || Token is "" or ";" or ")" or "]" or "}" or "do" or "then" or "else" or "repeat" or "end";
        _lexer.Advance();
    }
}
