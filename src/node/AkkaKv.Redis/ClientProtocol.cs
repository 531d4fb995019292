using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Memcached;

namespace AkkaKv.Redis;

/// <summary>What differs between the connections of Redis clients and those of memcached clients.</summary>
/// <param name="Name">Its name in the audit log.</param>
/// <param name="ParserOf">Makes the parser of a connection, given the bytes that a request may have.</param>
/// <param name="DispatcherOf">Makes the function that runs the batches of a connection.</param>
/// <param name="ErrorOf">Translates the error that ends a connection. It gets the parser, or null if nothing was read.</param>
/// <param name="Starting">The error while the node starts.</param>
internal sealed record ClientProtocol(
    string Name,
    Func<long, IRequestParser> ParserOf,
    Func<RedisClient, Func<IReadOnlyList<Request>, ValueTask>> DispatcherOf,
    Func<Reply, IRequestParser?, Reply> ErrorOf,
    string Starting)
{
    public static ClientProtocol Redis { get; } = new(
        "redis",
        static bytesMax => new RequestParser(bytesMax) { DiscardsLarge = true },
        static client => new Dispatcher(client).RunAsync,
        static (error, _) => error,
        "LOADING Redis is loading the dataset in memory");

    public static ClientProtocol Memcached { get; } = new(
        "memcached",
        static bytesMax => new MemcachedParser(bytesMax),
        static client => new MemcachedDispatcher(client).RunAsync,
        static (error, parser) => (parser as MemcachedParser)?.ErrorOf(error) ?? MemcachedText.ErrorOf(error),
        "LOADING The node is starting. Use another node, or try again.");
}
