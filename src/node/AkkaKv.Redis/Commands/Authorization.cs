using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Applies the <see cref="AccessRules"/> to the present grants of a client's user.</summary>
internal static class Authorization
{
    /// <summary>For a command with one key. It does not audit: <see cref="Require"/> follows a refusal.</summary>
    public static bool AllowsOneKey(RedisClient client, Command command, Request request) => !client.Login.IsRequired
        || (AccessRules.Of(request) is { Scope: AccessScope.Keys } rule
            && client.Login.Allows(rule.NeededBy(request), client.Bucket, request[command.Keys.First]));

    /// <summary>Whether <see cref="Require"/> would pass. It does not audit.</summary>
    public static bool Allows(RedisClient client, Command command, Request request) => !client.Login.IsRequired
        || (client.Login.Principal is { } user && AccessRules.Of(request) is { } rule
            && MissingGrant(client, user, rule, command, request) is null);

    /// <summary>StackExchange.Redis reads this key whenever it connects. Refusing that would fill the audit log.</summary>
    public static bool IsHiddenTieBreaker(RedisClient client, Request request) =>
        request is { Name: "get", Count: 2 } && request[1].AsSpan().SequenceEqual("__Booksleeve_TieBreak"u8)
        && client.Login.Principal?.Has(Permissions.Read, client.Bucket, request[1]) is false;

    /// <exception cref="RedisException">The request is refused, which is audited, or it is malformed.</exception>
    public static void Require(RedisClient client, Request request)
    {
        if (!client.Login.IsRequired)
            return;
        AccessRule? rule = AccessRules.Of(request);
        if (rule is { Scope: AccessScope.Public })
            return;
        Principal user = client.Login.Principal ?? throw WithoutLogin(client, request);
        Command command = CommandTable.Find(request);
        if (MissingGrant(client, user, rule ?? throw RedisException.Subcommand(request), command, request) is { } missing)
            throw Forbidden(client, request, rule.Scope, missing);
    }

    /// <summary>The user or its grants may have changed since the keys were watched and the commands were queued.</summary>
    /// <exception cref="RedisException">One of them is refused now.</exception>
    public static void RequireTransaction(RedisClient client, Request exec)
    {
        if (!client.Login.IsRequired)
            return;
        foreach (UsedKey used in client.Transaction.Keys)
        {
            if (used.Watched is not null && !client.Login.Allows(Permissions.Read, used.Key.Bucket, used.Key.Name.Span))
                throw Forbidden(client, exec, AccessScope.Keys, new Grant(Permissions.Read, used.Key.Bucket));
        }

        foreach ((_, Request queued, int database) in client.Transaction.Commands)
        {
            client.Database = database;
            Require(client, queued);
        }
    }

    public static RedisException WithoutLogin(RedisClient client, Request request) =>
        new($"NOAUTH {client.RefuseWithoutLogin(AccessRules.ActionOf(request))}");

    private static RedisException Forbidden(RedisClient client, Request request, AccessScope scope, Grant missing)
    {
        // A client that pipelines does not see this error before its EXEC runs.
        client.Transaction.HasFailedWatch |= request.Name == "watch";
        string refused = scope switch
        {
            AccessScope.Keys => "access one of the keys used as arguments",
            AccessScope.Channels => "access one of the channels used as arguments",
            _ => $"run the '{AccessRules.NameOf(request)}' command",
        };
        return new($"NOPERM this user has no permissions to {refused}. {client.RefuseWithout(missing, AccessRules.ActionOf(request))}");
    }

    private static Grant? MissingGrant(RedisClient client, Principal user, AccessRule rule, Command command, Request request)
    {
        Permissions needed = rule.Needed;
        return rule.Scope switch
        {
            AccessScope.Keys => MissingOnKeys(client, user, rule, command, request),
            AccessScope.Channels when request.Name is "publish" or "spublish" =>
                Unless(user.Has(needed, Subscriptions.Bucket, request[1]), Subscriptions.Bucket),
            AccessScope.Channels when client.IsSentinel => null, // It gets no messages of applications.
            AccessScope.Channels => Unless(ChannelCommands.TopicsOf(request).All(topic => MaySubscribe(user, topic)), Subscriptions.Bucket),
            AccessScope.SomeKeys => Unless(HasOnSomeKeys(user, needed, client.Bucket), client.Bucket),
            AccessScope.Database => Unless(user.Has(needed, client.Bucket, key: default), client.Bucket),
            AccessScope.AllDatabases => Unless(RedisClient.Buckets.All(bucket => user.Has(needed, bucket, key: default)), bucket: null),
            _ => Unless(user.Has(needed), bucket: null),
        };

        Grant? Unless(bool isAllowed, string? bucket) => isAllowed ? null : new Grant(needed, bucket);
    }

    private static Grant? MissingOnKeys(RedisClient client, Principal user, AccessRule rule, Command command, Request request)
    {
        string otherBucket = request.Name switch
        {
            "copy" => MultiKeyCommands.CopyOptionsOf(client, request).Bucket,
            "move" => MultiKeyCommands.BucketAt(request, 2),
            _ => client.Bucket,
        };
        (Permissions needed, string bucket) = (rule.NeededBy(request), client.Bucket);
        foreach (byte[] key in request.Name == "move" ? [request[1], request[1]] : command.KeysOf(request))
        {
            if (!user.Has(needed, bucket, key))
                return new Grant(needed, bucket);
            (needed, bucket) = (rule.OnOtherKeys, otherBucket);
        }

        return null;
    }

    // Each message is checked too. So a user may listen to the keys of all databases, and gets only its own.
    private static bool MaySubscribe(Principal user, Topic topic) => topic.IsKeyspace
        ? RedisClient.Buckets.Any(bucket => HasOnSomeKeys(user, Permissions.Read, bucket))
        : user.Has(Permissions.Read, Subscriptions.Bucket, topic.Prefix) || IsConfigurationChannel(topic);

    // Clients subscribe to these by themselves: when they connect, at a Sentinel, and for their cache.
    private static bool IsConfigurationChannel(Topic topic) => topic.IsAnnounced || Encoding.Latin1.GetString(topic.Name)
        is "+sentinel" or ClientTracking.Channel or "switch-master" or "[-+]sdown" or "[-+]odown"
        or "+slave" or "-sdown" or "+reboot" or "+slave-reconf-done" or "+replica-reconf-done";

    private static bool HasOnSomeKeys(Principal user, Permissions needed, string bucket) =>
        user.Grants.Any(grant => grant.Permissions.HasFlag(needed) && (grant.Bucket ?? bucket) == bucket);
}
