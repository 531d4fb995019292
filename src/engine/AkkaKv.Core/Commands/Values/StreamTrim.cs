using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The options of XADD and XTRIM.</summary>
internal sealed class StreamTrim
{
    /// <summary>With "~", Redis removes whole blocks of so many entries, and at most a hundred blocks.</summary>
    public const int BlockEntries = 100;

    private long? _lengthMax;
    private UInt128? _idMin;
    private long? _limit;
    private bool _isApproximate;

    /// <exception cref="RedisException">An option is malformed.</exception>
    public StreamTrim(Request request)
    {
        for (End = 2; End < request.Count; End++)
        {
            switch (request.Keyword(End))
            {
                case "maxlen" or "minid" when End + 1 < request.Count: ReadThreshold(request); break;
                case "limit" when End + 1 < request.Count: _limit = ReadCount(request, "LIMIT"); break;
                case "nomkstream" when request.Name == "xadd": Creates = false; break;
                default: return;
            }
        }
    }

    /// <summary>The position after the options.</summary>
    public int End { get; private set; }

    public bool Creates { get; } = true;

    private bool HasThreshold => _lengthMax is not null || _idMin is not null;

    /// <exception cref="RedisException">The options do not fit together.</exception>
    public void Validate(bool needsThreshold)
    {
        if (_limit > 0 && !HasThreshold)
            throw new RedisException("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        if (needsThreshold && !HasThreshold)
            throw new RedisException("ERR syntax error, XTRIM must be called with a trimming strategy");
        if (_limit is not null && !_isApproximate)
            throw new RedisException("ERR syntax error, LIMIT cannot be used without the special ~ option");
    }

    /// <returns>The number of removed entries.</returns>
    public int Apply(StreamLog stream)
    {
        // Counting the entries takes two searches. The rows before this command, which include the head, are at least as many.
        if ((stream.Key.Value?.Collection?.Count ?? 1) - _lengthMax < (_isApproximate && _lengthMax > 0 ? BlockEntries : 1))
            return 0;
        long count = _idMin is { } id ? stream.CountBelow(id) : _lengthMax is { } max ? Math.Max(0, stream.Length - max) : 0;
        if (_isApproximate && _limit != 0)
            count = Math.Min(count, _limit ?? (100 * BlockEntries));
        if (_isApproximate && count > 0 && count < stream.Length)
            count -= count % BlockEntries;
        stream.RemoveFirst((int)count);
        return (int)count;
    }

    private void ReadThreshold(Request request)
    {
        if (HasThreshold)
            throw new RedisException("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
        bool isLength = request.Keyword(End) == "maxlen";
        if (End + 2 < request.Count && request.Keyword(End + 1) is "~" or "=")
            _isApproximate = request.Keyword(++End) == "~";
        if (isLength)
            _lengthMax = ReadCount(request, "MAXLEN");
        else
            _idMin = StreamId.Parse(request[++End]);
    }

    private long ReadCount(Request request, string option) =>
        request.Integer(++End) is >= 0 and var count ? count : throw new RedisException($"ERR The {option} argument must be >= 0.");
}
