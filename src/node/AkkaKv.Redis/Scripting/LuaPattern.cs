namespace AkkaKv.Redis.Scripting;

/// <summary>The patterns of Lua 5.1 (its manual, section 5.4.1). Lua's own matcher can backtrack for years, and no hook stops it.</summary>
internal ref struct LuaPattern(ReadOnlySpan<byte> subject, ReadOnlySpan<byte> pattern, LuaStack lua, LuaLimits limits)
{
    /// <summary>The length of the capture "()", which yields its position.</summary>
    public const int Position = -2;

    private const int Open = -1;
    private const int NoMatch = -1;
    private const int CapturesMax = 32;
    private const int DepthMax = 1000;
    private const int StepsPerCheck = 100_000;

    private readonly ReadOnlySpan<byte> _subject = subject;
    private readonly ReadOnlySpan<byte> _pattern = pattern;
    private long _steps;
    private int _depth;

    public List<(int Start, int Length)> Captures { get; } = [];

    /// <summary>The first match at or after a position. Its end is excluded.</summary>
    /// <exception cref="LuaException">The pattern is malformed.</exception>
    public (int Start, int End)? Search(int from, bool isPlain)
    {
        int anchor = !isPlain && PatternAt(0) == '^' ? 1 : 0;
        for (int start = from; start <= (anchor == 1 ? from : _subject.Length); start++)
        {
            if ((isPlain ? MatchText(start, _pattern) : Match(start, anchor)) is not NoMatch and var end)
                return (start, end);
        }

        return null;
    }

    private static bool IsInClass(char letter, char name)
    {
        bool? isIn = !char.IsAsciiLetter(name) ? null : char.ToLowerInvariant(name) switch
        {
            'a' => char.IsAsciiLetter(letter),
            'c' => letter is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(letter),
            'l' => char.IsAsciiLetterLower(letter),
            'p' => letter is > ' ' and <= '~' && !char.IsAsciiLetterOrDigit(letter),
            's' => letter is ' ' or (>= '\t' and <= '\r'),
            'u' => char.IsAsciiLetterUpper(letter),
            'w' => char.IsAsciiLetterOrDigit(letter),
            'x' => char.IsAsciiHexDigit(letter),
            'z' => letter == 0,
            _ => null,
        };
        return isIn is null ? letter == name : isIn != char.IsAsciiLetterUpper(name);
    }

    // Throughout, "at" is a position in the subject and "item" one in the pattern. A match returns its end in the subject.
    private int Match(int at, int item)
    {
        if (++_depth > DepthMax)
            throw new LuaException("pattern too complex");
        if (_depth > LuaLimits.InlineDepthMax)
            limits.RequireThread();
        while (at != NoMatch && item < _pattern.Length)
            (at, item) = MatchItem(at, item);
        _depth--;
        return at;
    }

    // An item that may have to be undone matches the rest of the pattern too.
    private (int At, int Item) MatchItem(int at, int item)
    {
        Spend(1);
        return (PatternAt(item), PatternAt(item + 1)) switch
        {
            ('(', ')') => (OpenCapture(at, item + 2, Position), _pattern.Length),
            ('(', _) => (OpenCapture(at, item + 1, Open), _pattern.Length),
            (')', _) => (CloseCapture(at, item + 1), _pattern.Length),
            ('$', _) when item + 1 == _pattern.Length => (at == _subject.Length ? at : NoMatch, item + 1),
            ('%', 'b') => (MatchBalanced(at, item + 2), item + 4),
            ('%', 'f') => MatchFrontier(at, item + 2),
            ('%', >= '0' and <= '9' and var digit) => (MatchCapture(at, digit - '1'), item + 2),
            _ => MatchClass(at, item, EndOfClass(item)),
        };
    }

    private (int At, int Item) MatchClass(int at, int item, int end) => PatternAt(end) switch
    {
        '?' => (MatchLongest(at, item, end, min: 0, max: 1), _pattern.Length),
        '*' => (MatchLongest(at, item, end, min: 0, max: int.MaxValue), _pattern.Length),
        '+' => (MatchLongest(at, item, end, min: 1, max: int.MaxValue), _pattern.Length),
        '-' => (MatchShortest(at, item, end), _pattern.Length),
        _ => (Fits(at, item, end) ? at + 1 : NoMatch, end),
    };

    private int MatchLongest(int at, int item, int end, int min, int max)
    {
        (int count, int found) = (0, NoMatch);
        while (count < max && Fits(at + count, item, end))
            count++;
        for (; count >= min && found == NoMatch; count--)
            found = Match(at + count, end + 1);
        return found;
    }

    private int MatchShortest(int at, int item, int end)
    {
        int found;
        while ((found = Match(at, end + 1)) == NoMatch && Fits(at, item, end))
            at++;
        return found;
    }

    private int OpenCapture(int at, int item, int length)
    {
        Captures.Add(Captures.Count < CapturesMax ? (at, length) : throw new LuaException("too many captures"));
        int found = Match(at, item);
        if (found == NoMatch)
            Captures.RemoveAt(Captures.Count - 1);
        return found;
    }

    private int CloseCapture(int at, int item)
    {
        int index = Captures.FindLastIndex(static capture => capture.Length == Open);
        int start = index >= 0 ? Captures[index].Start : throw new LuaException("invalid pattern capture");
        Captures[index] = (start, at - start);
        int found = Match(at, item);
        if (found == NoMatch)
            Captures[index] = (start, Open);
        return found;
    }

    private int MatchCapture(int at, int index)
    {
        if (index < 0 || index >= Captures.Count || Captures[index] is not (var start, not Open and var length))
            throw new LuaException("invalid capture index");
        return length == Position ? NoMatch : MatchText(at, _subject.Slice(start, length));
    }

    private int MatchText(int at, ReadOnlySpan<byte> text)
    {
        int common = _subject[at..].CommonPrefixLength(text);
        Spend(1 + common);
        return common == text.Length ? at + common : NoMatch;
    }

    private int MatchBalanced(int at, int item)
    {
        if (item + 2 > _pattern.Length)
            throw new LuaException("unbalanced pattern");
        if (SubjectAt(at) != _pattern[item])
            return NoMatch;
        for (int open = 1; ++at < _subject.Length; Spend(1))
        {
            open += _subject[at] == _pattern[item + 1] ? -1 : _subject[at] == _pattern[item] ? 1 : 0;
            if (open == 0)
                return at + 1;
        }

        return NoMatch;
    }

    private (int At, int Item) MatchFrontier(int at, int item)
    {
        int end = PatternAt(item) == '[' ? EndOfClass(item) : throw new LuaException("missing '[' after '%f' in pattern");
        return (!IsInSet(SubjectAt(at - 1), item, end) && IsInSet(SubjectAt(at), item, end) ? at : NoMatch, end);
    }

    private int EndOfClass(int item)
    {
        if (PatternAt(item) == '%')
            return item + 1 < _pattern.Length ? item + 2 : throw new LuaException("malformed pattern (ends with '%')");
        if (PatternAt(item) != '[')
            return item + 1;

        // The first member may be a closing bracket.
        for (item += PatternAt(item + 1) == '^' ? 2 : 1; item < _pattern.Length; Spend(1))
        {
            item += PatternAt(item) == '%' ? 2 : 1;
            if (PatternAt(item) == ']')
                return item + 1;
        }

        throw new LuaException("malformed pattern (missing ']')");
    }

    private bool Fits(int at, int item, int end)
    {
        Spend(end - item);
        return at < _subject.Length && PatternAt(item) switch
        {
            '.' => true,
            '%' => IsInClass(SubjectAt(at), PatternAt(item + 1)),
            '[' => IsInSet(SubjectAt(at), item, end),
            var literal => literal == SubjectAt(at),
        };
    }

    private readonly bool IsInSet(char letter, int item, int end)
    {
        (bool isNegated, bool isIn) = (PatternAt(item + 1) == '^', false);
        for (item += isNegated ? 2 : 1; item < end - 1 && !isIn;)
        {
            (isIn, item) = (PatternAt(item), PatternAt(item + 1)) switch
            {
                ('%', var name) => (IsInClass(letter, name), item + 2),
                (var first, '-') when item + 2 < end - 1 => (letter >= first && letter <= PatternAt(item + 2), item + 3),
                (var member, _) => (letter == member, item + 1),
            };
        }

        return isIn != isNegated;
    }

    private readonly char PatternAt(int item) => item < _pattern.Length ? (char)_pattern[item] : '\0';

    private readonly char SubjectAt(int at) => at >= 0 && at < _subject.Length ? (char)_subject[at] : '\0';

    private void Spend(int steps)
    {
        if ((_steps += steps) < StepsPerCheck)
            return;
        _steps = 0;
        limits.Require(lua);
    }
}
