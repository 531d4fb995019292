using System.Text;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Serving;
using AkkaKv.Serving.Overview;

namespace AkkaKv.AspNetCore;

/// <summary>Adds and deletes the entries of a stream of Redis. An update cannot, because only the commands keep its bookkeeping.</summary>
internal sealed class StreamRoutes(Lazy<IAkkaKvNode> node)
{
    private const int BodyBytesMax = 256 << 10;

    private KvResult<ICommandStore> Commands => (node.Value as IObservedNode)?.Commands
        ?? new KvError(KvErrorCode.NotReady, "The program has replaced IAkkaKvNode, so it runs no commands. Use AddAkkaKv().");

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/streams/{bucket}", AddAsync);
        routes.MapDelete("/streams/{bucket}/{id}", DeleteAsync);
    }

    private static ProblemDocument? ReadKey(HttpContext context, out EntryKey key) =>
        KeyRoutes.ReadKey(context, KvQueryScope.Key, Permissions.Read | Permissions.Write, out key, out _);

    private async Task AddAsync(HttpContext context)
    {
        (StreamEntryOrder? entry, ProblemDocument? problem) = ReadKey(context, out EntryKey key) is { } refusal
            ? (null, refusal)
            : await OrderReader.ReadAsync(context, StrictJson.Bodies.StreamEntryOrder, BodyBytesMax);
        if (entry is { Fields: var fields } && (fields is not { Count: > 0 } || fields.Count % 2 != 0 || fields.Contains(null)))
            problem = Problems.OrderMalformed("fields must be a name and a value for each field, all as text");
        await (problem is null
            ? RunAsync(context, key, "XADD", ["NOMKSTREAM", "*", .. entry!.Fields])
            : ProblemWriter.WriteAsync(context, problem));
    }

    private Task DeleteAsync(HttpContext context) => ReadKey(context, out EntryKey key) is { } refusal
        ? ProblemWriter.WriteAsync(context, refusal)
        : RunAsync(context, key, "XDEL", [(string)context.Request.RouteValues["id"]!]);

    private async Task RunAsync(HttpContext context, EntryKey key, string name, string[] arguments)
    {
        byte[][] command = [Encoding.ASCII.GetBytes(name), key.Name.ToArray(), .. arguments.Select(Encoding.UTF8.GetBytes)];
        KvResult<CommandReply> reply = Commands.TryGetValue(out ICommandStore? commands, out KvError? error)
            ? await commands.RunAsync(key, command, isResp3: false, RequestOptions.Default)
            : error;
        KvResult<StreamEntryBody> result = reply.Error ?? Encoding.UTF8.GetString(reply.Value.Bytes.Span).Split("\r\n") switch
        {
            [":0", ..] => Failed("The stream has no entry with this id."),
            ["$-1", ..] => Failed("The key has no stream."),
            [['-', .. var refusal], ..] => Failed($"The command {name} has replied: {refusal}."),
            [":1", ..] => new StreamEntryBody(arguments[0]),
            var lines => new StreamEntryBody(lines[1]),
        };
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.StreamEntryBody);

        static KvResult<StreamEntryBody> Failed(string reason) => new KvError(KvErrorCode.UpdateFailed, $"{reason} Nothing was changed.");
    }
}

/// <param name="Fields">A name, its value, the next name, and so on.</param>
internal sealed record StreamEntryOrder([property: JsonRequired] IReadOnlyList<string> Fields);

/// <param name="Id">That of the entry that was added or deleted.</param>
internal sealed record StreamEntryBody(string Id);
