using System.Buffers.Text;
using System.Text;

namespace AkkaKv.Redis.Scripting;

/// <summary>cjson.decode, with its errors. Unlike System.Text.Json, it takes any bytes in a string, and the numbers of strtod.</summary>
internal ref struct LuaJsonDecoder(LuaStack lua, LuaLimits limits, LuaBuffer<byte> unescaped)
{
    // The further arguments of the host function: the settings of cjson.lua.
    private const int DepthMax = 2;
    private const int InvalidNumbers = 3;

    // Saves the first steps of a table's growth.
    private const int ExpectedItems = 4;

    private static readonly string[] TokenNames =
    [
        "T_STRING", "T_NUMBER", "T_BOOLEAN", "T_NULL", "T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END", "T_COLON", "T_COMMA",
        "T_END", "invalid token", "invalid number", "invalid escape code", "invalid unicode escape code", "unexpected end of string",
    ];

    private readonly ReadOnlySpan<byte> _json = lua.BytesAt(1);
    private Token _token;
    private int _tokenStart;
    private int _at;

    // In the order of their names.
    private enum Token
    {
        String, Number, Boolean, Null, ObjectBegin, ObjectEnd, ArrayBegin, ArrayEnd, Colon, Comma,
        End, Invalid, InvalidNumber, InvalidEscape, InvalidUnicode, OpenString,
    }

    public static ReadOnlySpan<byte> EscapeLetters => "\"\\/bfnrt"u8;

    public static ReadOnlySpan<byte> EscapedBytes => "\"\\/\b\f\n\r\t"u8;

    public int Decode()
    {
        Advance();
        CompleteValue(depth: 1);
        return Advance() == Token.End ? 1 : throw Expected("the end");
    }

    // The present token is the first one of the value.
    private void CompleteValue(int depth)
    {
        limits.Step(lua);
        if (_token <= Token.Null)
            return;
        if (_token is not (Token.ObjectBegin or Token.ArrayBegin))
            throw Expected("value");
        if (depth > lua.ToNumber(DepthMax))
            throw new LuaException($"Found too many nested data structures ({depth}) at character {_at}");
        limits.Descend(lua, depth);
        if (_token == Token.ObjectBegin)
            PushObject(depth);
        else
            PushArray(depth);
    }

    private void PushObject(int depth)
    {
        lua.CreateTable(0, _json[_at..] is [(byte)'}', ..] ? 0 : ExpectedItems);
        for (bool hasMore = Advance() != Token.ObjectEnd; hasMore; hasMore = SkipComma(Token.ObjectEnd, "comma or object end"))
        {
            if (_token != Token.String)
                throw Expected("object key string");
            if (Advance() != Token.Colon)
                throw Expected("colon");
            Advance();
            CompleteValue(depth + 1);
            lua.RawSet(-3);
        }
    }

    private void PushArray(int depth)
    {
        int count = 0;
        lua.CreateTable(_json[_at..] is [(byte)']', ..] ? 0 : ExpectedItems, 0);
        for (bool hasMore = Advance() != Token.ArrayEnd; hasMore; hasMore = SkipComma(Token.ArrayEnd, "comma or array end"))
        {
            CompleteValue(depth + 1);
            lua.RawSetInteger(-2, ++count);
        }
    }

    private bool SkipComma(Token closer, string expected)
    {
        if (Advance() != Token.Comma)
            return _token == closer ? false : throw Expected(expected);
        Advance();
        return true;
    }

    // Pushes the value of a scalar.
    private Token Advance()
    {
        while (_at < _json.Length && (char)_json[_at] is ' ' or '\t' or '\r' or '\n')
            _at++;
        _tokenStart = _at;
        return _token = _at == _json.Length ? Token.End : (char)_json[_at++] switch
        {
            '{' => Token.ObjectBegin,
            '}' => Token.ObjectEnd,
            '[' => Token.ArrayBegin,
            ']' => Token.ArrayEnd,
            ':' => Token.Colon,
            ',' => Token.Comma,
            '"' => PushString(),
            '.' => Token.Invalid,
            _ => PushWord(_json[--_at..]),
        };
    }

    private Token PushWord(ReadOnlySpan<byte> word)
    {
        if (word.StartsWith("null"u8))
        {
            _at += "null".Length;
            lua.PushNull();
            return Token.Null;
        }

        if (word.StartsWith("true"u8) || word.StartsWith("false"u8))
        {
            _at += (word[0] == 't' ? "true" : "false").Length;
            lua.PushBoolean(word[0] == 't');
            return Token.Boolean;
        }

        int length = LuaNumbers.Read(word, out double number);
        if (length == 0 || !(lua.ToBoolean(InvalidNumbers) || IsStandard(word[..length].TrimStart((byte)'-'))))
            return (char)word[0] is '-' or (>= '0' and <= '9') ? Token.InvalidNumber : Token.Invalid;
        _at += length;
        lua.PushNumber(number);
        return Token.Number;
    }

    private static bool IsStandard(ReadOnlySpan<byte> number) =>
        number is [>= (byte)'1' and <= (byte)'9', ..] or [(byte)'0'] or [(byte)'0', (byte)'.' or (byte)'e' or (byte)'E', ..];

    private Token PushString()
    {
        for (unescaped.Truncate(0); _json[_at..].IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var length;)
        {
            ReadOnlySpan<byte> plain = _json.Slice(_at, length);
            _at += length;
            bool isEnd = _json[_at] == '"';
            if (!isEnd || unescaped.Count > 0)
                unescaped.Add(lua, plain);
            if (isEnd)
            {
                _at++;
                lua.PushBytes(unescaped.Count > 0 ? unescaped.Items : plain);
                return Token.String;
            }

            bool isUnicode = _json[_at..].StartsWith("\\u"u8);
            if (isUnicode ? TryUnescapeUnicode() : TryUnescapeLetter())
                continue;
            _tokenStart = _at;
            return isUnicode ? Token.InvalidUnicode : Token.InvalidEscape;
        }

        _tokenStart = _json.Length;
        return Token.OpenString;
    }

    private bool TryUnescapeLetter()
    {
        if (_json[_at..] is not [_, var letter, ..] || EscapeLetters.IndexOf(letter) is not (>= 0 and var known))
            return false;
        unescaped.Add(lua, EscapedBytes[known]);
        _at += 2;
        return true;
    }

    private bool TryUnescapeUnicode()
    {
        const int EscapeBytes = 6;
        if (CodeAt(_at) is not { } code)
            return false;
        if (!Rune.TryCreate(code, out Rune rune) && !Rune.TryCreate(code, CodeAt(_at + EscapeBytes) ?? '\0', out rune))
            return false;
        Span<byte> bytes = stackalloc byte[4];
        unescaped.Add(lua, bytes[..rune.EncodeToUtf8(bytes)]);
        _at += EscapeBytes * rune.Utf16SequenceLength;
        return true;
    }

    private readonly char? CodeAt(int at) => _json[at..] is [(byte)'\\', (byte)'u', _, _, _, _, ..]
        && Utf8Parser.TryParse(_json.Slice(at + 2, 4), out ushort code, out int digits, 'x') && digits == 4 ? (char)code : null;

    private readonly LuaException Expected(string expected) =>
        new($"Expected {expected} but found {TokenNames[(int)_token]} at character {_tokenStart + 1}");
}
