using System.Buffers.Binary;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <param name="Distance">From the middle, in the unit of the search.</param>
internal readonly record struct FoundPlace(Scored Place, double Distance);

/// <summary>One GEOSEARCH, GEOSEARCHSTORE or GEORADIUS in any of its forms.</summary>
internal sealed class GeoSearch
{
    // Where a search has no windows, other keys wait for all of it.
    private const int ExaminedMax = 1_000_000;

    private readonly HashSet<string> _options = new(StringComparer.Ordinal);
    private readonly Request _request;
    private readonly KeyState _source;
    private readonly Collection _places;
    private readonly bool _isSearch;
    private GeoArea _area = new(default, 0, 0, IsBox: false);
    private double _unitMeters = 1;
    private int? _count;
    private int _direction;
    private bool _storesDistances;

    /// <exception cref="RedisException">The key has another type, or an argument is malformed.</exception>
    public GeoSearch(KeyState source, Request request)
    {
        (_request, _source, _places) = (request, source, source.As(CollectionType.SortedSet));
        int at = FirstOptionOf(request);
        _isSearch = at < 5;
        if (!_isSearch && (at == 6 || _places.Count > 0))
        {
            ReadMiddle(2, isMember: at == 5);
            ReadShape(at - 2, isBox: false);
        }

        while (at < request.Count)
            at += 1 + ReadOption(at);
        Validate();
    }

    private bool HasDetails => _options.Overlaps(["withdist", "withhash", "withcoord"]);

    private bool TakesAny => _options.Contains("any");

    public static bool Is(Request request) =>
        request.Name is "geosearch" or "geosearchstore" or "georadius" or "georadius_ro" or "georadiusbymember" or "georadiusbymember_ro";

    /// <summary>The places in a reply of <see cref="ShowPart"/>.</summary>
    public static FoundPlace[] PlacesOf(Reply part) => Array.ConvertAll(PieceSteps.PieceOf(part)!.Members, static one =>
        new FoundPlace(new Scored(one.Name[sizeof(double)..], one.Item.Score), BinaryPrimitives.ReadDoubleLittleEndian(one.Name)));

    /// <returns>Null for a request that stores nothing.</returns>
    public static byte[]? TargetOf(Request request)
    {
        byte[]? target = request.Name == "geosearchstore" ? request[1] : null;
        for (int at = FirstOptionOf(request); at < request.Count - 1 && request.Name is "georadius" or "georadiusbymember"; at++)
            target = request.Keyword(at) is "store" or "storedist" ? request[++at] : target;
        return target;
    }

    public static double UnitAt(Request request, int at) => request.Keyword(at) switch
    {
        "m" => 1,
        "km" => 1000,
        "ft" => 0.3048,
        "mi" => 1609.34,
        _ => throw new RedisException("ERR unsupported unit provided. please use M, KM, FT, MI"),
    };

    public Reply Show(KeyState key) => Show(key, Find());

    public Reply Show(KeyState key, IEnumerable<FoundPlace> found) =>
        key.BoundedArray(found.Select(one => HasDetails ? Reply.Array([.. DetailsOf(one, key.Resp)]) : Reply.Bulk(one.Place.Name)));

    /// <summary>The places of one <see cref="WalkWindow"/>, as a piece in which each name begins with the distance.</summary>
    public Reply ShowPart()
    {
        return Reply.Bulk(new Piece(CollectionType.SortedSet, [.. Find().Select(MemberOf)]).Encode());

        static Member MemberOf(FoundPlace found)
        {
            byte[] name = [.. new byte[sizeof(double)], .. found.Place.Name];
            BinaryPrimitives.WriteDoubleLittleEndian(name, found.Distance);
            return new Member(name, new Item([]) { Score = found.Place.Score });
        }
    }

    public int StoreIn(KeyState key) => SortedSetCommands.Replace(key, CollectionType.SortedSet, Find().Select(StoredOf));

    public Scored StoredOf(FoundPlace found) => _storesDistances ? found.Place with { Score = found.Distance } : found.Place;

    /// <summary>True when no further place can change the result.</summary>
    public bool HasEnough(int found) => TakesAny && found >= _count;

    /// <summary>Applies the order and the count. The best of several parts are the best of their best.</summary>
    public IEnumerable<FoundPlace> BestOf(IEnumerable<FoundPlace> found)
    {
        found = TakesAny ? found.Take(_count!.Value) : found;
        int direction = _direction == 0 && _count is not null && !TakesAny ? 1 : _direction;
        return (direction == 0 ? found : found.OrderBy(one => direction * one.Distance)).Take(_count ?? int.MaxValue);
    }

    private static int FirstOptionOf(Request request) =>
        request.Name switch { "geosearch" => 2, "geosearchstore" => 3, "georadius" or "georadius_ro" => 6, _ => 5 };

    private IEnumerable<Reply> DetailsOf(FoundPlace found, RespVersion resp)
    {
        yield return Reply.Bulk(found.Place.Name);
        if (_options.Contains("withdist"))
            yield return $"{found.Distance:F4}";
        if (_options.Contains("withhash"))
            yield return (long)found.Place.Score;
        if (_options.Contains("withcoord"))
            yield return GeoPoint.Of(found.Place.Score).Show(resp);
    }

    private IEnumerable<FoundPlace> Find()
    {
        (int Start, int End)[] cells = [.. _area.Cells().Select(cell => (RankOf(cell.Start), RankOf(cell.End)))];
        int count = cells.Sum(static cell => cell.End - cell.Start);
        (int skipped, int taken) = Walk.PartOf(_source, _places, count);
        if (!TakesAny && taken > ExaminedMax)
            throw RedisException.TooMuchWork($"a search may have {ExaminedMax} places in and near its area. Use a smaller one, or ANY.");
        return BestOf(Within(Walk.Ending(_source, MembersOf(cells, skipped, taken), isCut: taken < count)));

        int RankOf(long score) => _places.ByScore.RankOf(SortKey.Of(score, []));
    }

    private IEnumerable<FoundPlace> Within(IEnumerable<Member> members)
    {
        foreach ((byte[] name, Item item) in members)
        {
            if (_area.MetersTo(GeoPoint.Of(item.Score)) is { } meters)
                yield return new FoundPlace(new Scored(name, item.Score), meters / _unitMeters);
        }
    }

    private IEnumerable<Member> MembersOf((int Start, int End)[] cells, int skipped, int wanted)
    {
        foreach ((int start, int end) in cells)
        {
            int taken = Math.Clamp(end - start - skipped, 0, wanted);
            foreach (Member member in _places.ByScore.Range(start + skipped, taken))
                yield return member;
            (skipped, wanted) = (Math.Max(0, skipped - (end - start)), wanted - taken);
        }
    }

    /// <returns>The number of its arguments.</returns>
    private int ReadOption(int at)
    {
        string option = _request.Keyword(at);
        int? arguments = option switch
        {
            "withdist" or "withhash" or "withcoord" or "any" or "asc" or "desc" => 0,
            "storedist" when _request.Name == "geosearchstore" => 0,
            "store" or "storedist" when _request.Name is "georadius" or "georadiusbymember" => 1,
            "count" => 1,
            "frommember" when _isSearch && !_options.Contains("fromlonlat") => 1,
            "fromlonlat" when _isSearch && !_options.Contains("frommember") => 2,
            "byradius" when _isSearch && !_options.Contains("bybox") => 2,
            "bybox" when _isSearch && !_options.Contains("byradius") => 3,
            _ => null,
        };
        _options.Add(at + arguments < _request.Count ? option : throw RedisException.Syntax);
        switch (option)
        {
            case "asc" or "desc": _direction = option == "asc" ? 1 : -1; break;
            case "store" or "storedist": _storesDistances = option == "storedist"; break;
            case "count": _count = int.CreateSaturating(_request.Integer(at + 1)); break;
            case "frommember" or "fromlonlat": ReadMiddle(at + 1, option == "frommember"); break;
            case "byradius" or "bybox": ReadShape(at + 1, option == "bybox"); break;
        }

        return _count <= 0 ? throw new RedisException("ERR COUNT must be > 0") : arguments!.Value;
    }

    private void ReadMiddle(int at, bool isMember) => _area = _area with
    {
        Middle = !isMember ? GeoPoint.Parse(_request, at)
            : _places.Count == 0 ? default
            : GeoPoint.Of(_places[_request[at]]?.Score ?? throw new RedisException("ERR could not decode requested zset member")),
    };

    private void ReadShape(int at, bool isBox)
    {
        double across = Score.Parse(_request[at], isBox ? "ERR need numeric width" : "ERR need numeric radius");
        double up = isBox ? Score.Parse(_request[++at], "ERR need numeric height") : across;
        if (across < 0 || up < 0)
            throw new RedisException(isBox ? "ERR height or width cannot be negative" : "ERR radius cannot be negative");
        _unitMeters = UnitAt(_request, at + 1);
        double scale = isBox ? _unitMeters / 2 : _unitMeters;
        _area = new GeoArea(_area.Middle, across * scale, up * scale, isBox);
    }

    private void Validate()
    {
        string storing = _isSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
        if (HasDetails && TargetOf(_request) is not null)
            throw new RedisException($"ERR {storing} is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        if (_isSearch && !_options.Overlaps(["frommember", "fromlonlat"]))
            throw new RedisException($"ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {_request.Shown(0)}");
        if (_isSearch && !_options.Overlaps(["byradius", "bybox"]))
            throw new RedisException($"ERR exactly one of BYRADIUS and BYBOX can be specified for {_request.Shown(0)}");
        if (_options.Contains("any") && _count is null)
            throw new RedisException("ERR the ANY argument requires COUNT argument");
    }
}
