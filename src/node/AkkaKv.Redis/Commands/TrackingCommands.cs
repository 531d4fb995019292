using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>The subcommands of CLIENT for a cache in the client, and the keys that its other commands put there.</summary>
internal static class TrackingCommands
{
    // Each write of the cluster is compared with all prefixes.
    private const int PrefixesMax = 64;

    /// <summary>Notes the keys of a request, and of those that may run together with it.</summary>
    /// <returns>The index of the first other request.</returns>
    public static int Note(ClientTracking tracking, IReadOnlyList<Request> requests, int next)
    {
        Transaction transaction = tracking.Client.Transaction;
        tracking.Scripts.Clear();
        do
        {
            Request request = requests[next++];
            if (request.Name == "multi" || (transaction.IsOpen && request.Name is not ("exec" or "discard")))
                continue;
            foreach (Request running in request.Name == "exec" ? transaction.Commands.Select(static one => one.Request) : [request])
                Note(tracking, running);
            tracking.HasException &= request.Name == "client";
        }
        while (next < requests.Count && MayShareRun(requests[next - 1]) && MayShareRun(requests[next]));
        return next;
    }

    /// <summary>Notes the keys of a command that one of the <see cref="ClientTracking.Scripts"/> is about to run.</summary>
    public static void NoteCall(ClientTracking tracking, Request request)
    {
        (KeyTracker tracker, bool writes) = (tracking.Client.Node.Tracker, CommandTable.Find(request).Writes);
        foreach (byte[] key in CommandTable.KeysIn(request))
        {
            if (writes)
                tracker.NoteWrite(tracking, key);
            else
                tracker.NoteReadOfScript(tracking, key);
        }
    }

    private static bool IsScript(Request request) => request.Name.StartsWith("eval", StringComparison.Ordinal);

    private static bool MayShareRun(Request request) =>
        IsScript(request) || CommandTable.ByName.GetValueOrDefault(request.Name) is KeyCommand { TimeoutIndex: 0 };

    // A script whose reads are not cached may run on another node, so it counts as a writer of the keys that it names.
    private static void Note(ClientTracking tracking, Request request)
    {
        KeyTracker tracker = tracking.Client.Node.Tracker;
        bool writes = request.Name is "eval" or "evalsha" || CommandTable.ByName.GetValueOrDefault(request.Name) is { Writes: true };
        bool caches = (!writes || IsScript(request)) && tracking.HasException == (tracking.Options.Mode == "optin");
        if (caches && IsScript(request))
        {
            tracker.NoteScript(tracking, request);
            return;
        }

        if (request.Name is "flushdb" or "flushall")
            tracker.NoteWrite(tracking, key: null);
        foreach (byte[] key in CommandTable.KeysIn(request))
        {
            if (writes)
                tracker.NoteWrite(tracking, key);
            if (caches)
                tracker.NoteRead(tracking, key);
        }
    }

    public static async ValueTask<Reply> SwitchAsync(RedisClient client, Request request)
    {
        TrackingOptions options = OptionsOf(client, request);
        switch (request.Keyword(2), client.Tracking)
        {
            case ("off", _):
                client.StopTracking();
                break;
            case ("on", null):
                var tracking = new ClientTracking(client, options);
                await client.Node.Tracker.AddAsync(tracking);
                client.Tracking = tracking;
                break;
            case ("on", { } present):
                present.Options = present.Options.Mode == options.Mode
                    ? options
                    : throw new RedisException("ERR You can't switch the mode before disabling tracking for this client.");
                break;
            default:
                throw RedisException.Syntax;
        }

        client.Options = client.Options with { Connection = client.Tracking is { Options.NoLoop: true } ? client.Id : 0 };
        return Reply.Ok;
    }

    private static TrackingOptions OptionsOf(RedisClient client, Request request)
    {
        var options = new TrackingOptions(Mode: null, Redirect: 0, NoLoop: false, Prefixes: []);
        var prefixes = new SortedSet<byte[]>(BytesComparer.Instance);
        for (int at = 3; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "redirect": options = options with { Redirect = request.Integer(++at) }; break;
                case "noloop": options = options with { NoLoop = true }; break;
                case "prefix" when at + 1 < request.Count: prefixes.Add(request[++at]); break;
                case ("bcast" or "optin" or "optout") and var mode when (options.Mode ?? mode) == mode:
                    options = options with { Mode = mode };
                    break;
                case "bcast" or "optin" or "optout": throw new RedisException("ERR You can use only one of BCAST, OPTIN and OPTOUT");
                default: throw RedisException.Syntax;
            }
        }

        if (ClientTracking.ReceiverOf(client, options.Redirect) is null)
            throw new RedisException("ERR The client ID you want redirect to does not exist");
        if (options.Mode != "bcast")
            return prefixes.Count == 0 ? options : throw new RedisException("ERR PREFIX option requires BCAST mode to be enabled");
        prefixes.UnionWith(prefixes.Count == 0 ? [[]] : client.Tracking?.Options.Prefixes ?? []);
        return prefixes.Count <= PrefixesMax && prefixes.All(prefix => prefix.Length <= client.Node.Gate.Limits.KeyBytesMax)
            ? options with { Prefixes = [.. prefixes] }
            : throw new RedisException($"ERR a connection may track {PrefixesMax} prefixes, none of them longer than a key");
    }

    public static Reply MakeException(ClientTracking? tracking, string answer)
    {
        if (tracking is null)
        {
            return Reply.Error(
                "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled");
        }

        (string shown, string mode) =
            answer switch { "yes" => ("YES", "OPTIN"), "no" => ("NO", "OPTOUT"), _ => throw RedisException.Syntax };
        if (!mode.Equals(tracking.Options.Mode, StringComparison.OrdinalIgnoreCase))
            return Reply.Error($"ERR CLIENT CACHING {shown} is only valid when tracking is enabled in {mode} mode.");
        tracking.HasException = true;
        return Reply.Ok;
    }

    public static Reply Describe(RedisClient client)
    {
        ClientTracking? tracking = client.Tracking;
        string?[] flags = tracking is null ? ["off"] :
        [
            "on", tracking.Options.Mode, !tracking.HasException ? null : tracking.Options.Mode == "optin" ? "caching-yes" : "caching-no",
            tracking.Options.NoLoop ? "noloop" : null, tracking.Receiver is null ? "broken_redirect" : null,
        ];
        return client.Resp.Map(
            "flags", client.Resp.Set(Reply.Array([.. flags.OfType<string>()])), "redirect", tracking?.Options.Redirect ?? -1,
            "prefixes", Reply.Bulks(tracking?.Options.Prefixes ?? []));
    }
}
