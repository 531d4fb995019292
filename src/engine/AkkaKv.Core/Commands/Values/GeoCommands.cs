using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Places are the members of a sorted set, with the scores of <see cref="GeoPoint"/>.</summary>
internal static class GeoCommands
{
    public static KeyCommand[] All =>
    [
        KeyCommand.Write("geoadd", -5, Add),
        KeyCommand.Read("geodist", -4, Distance),
        KeyCommand.Read("geopos", -2, static (key, request) =>
            key.BoundedArray(PlacesOf(key, request.Parts[2..]).Select(place => place?.Show(key.Resp) ?? key.Resp.NullArray))),
        KeyCommand.Read("geohash", -2, static (key, request) =>
            key.BoundedArray(PlacesOf(key, request.Parts[2..]).Select(place => place is { } found ? found.Hash : key.Resp.Null))),
        KeyCommand.Read("geosearch", -7, Show),
        KeyCommand.Read("georadius_ro", -6, Show),
        KeyCommand.Read("georadiusbymember_ro", -5, Show),
        KeyCommand.Write("geosearchstore", -8, ShowOrStore, keys: (1, 2, 1)),
        KeyCommand.Write("georadius", -6, ShowOrStore, keys: (1, 1, 1)) with { FindKeys = KeysOfRadius },
        KeyCommand.Write("georadiusbymember", -5, ShowOrStore, keys: (1, 1, 1)) with { FindKeys = KeysOfRadius },
    ];

    private static byte[][] KeysOfRadius(Request request) =>
        GeoSearch.TargetOf(request) is { } target ? [request[1], target] : [request[1]];

    private static Reply Show(KeyState key, Request request) => new GeoSearch(key, request).Show(key);

    private static Reply ShowOrStore(KeyLookup keys, Request request)
    {
        KeyState source = keys(request[request.Name == "geosearchstore" ? 2 : 1]);
        return GeoSearch.TargetOf(request) is { } target ? new GeoSearch(source, request).StoreIn(keys(target)) : Show(source, request);
    }

    private static GeoPoint?[] PlacesOf(KeyState key, byte[][] names)
    {
        Collection places = key.As(CollectionType.SortedSet);
        return Array.ConvertAll(names, name => places[name] is { } found ? GeoPoint.Of(found.Score) : default(GeoPoint?));
    }

    private static Reply Distance(KeyState key, Request request)
    {
        double unit = request.Count switch { 4 => 1, 5 => GeoSearch.UnitAt(request, 4), _ => throw RedisException.Syntax };
        return PlacesOf(key, request.Parts[2..4]) is [{ } from, { } to] ? $"{from.MetersTo(to) / unit:F4}" : key.Resp.Null;
    }

    private static Reply Add(KeyState key, Request request)
    {
        string[] options = [.. Enumerable.Range(2, request.Count).Select(request.Keyword).TakeWhile(one => one is "nx" or "xx" or "ch")];
        List<byte[]> arguments = [.. request.Parts[1..(2 + options.Length)]];
        if ((request.Count - 2 - options.Length) % 3 != 0 || (options.Contains("nx") && options.Contains("xx")))
            throw RedisException.Syntax;
        for (int at = 2 + options.Length; at < request.Count; at += 3)
            arguments.AddRange([Request.Digits(GeoPoint.Parse(request, at).Score), request[at + 2]]);
        return KeyCommand.ByName["zadd"].Run!(key, Request.Of("zadd", [.. arguments]));
    }
}
