using System.Collections.Immutable;
using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>MONITOR: shows each command of this node's Redis clients when it has ended.</summary>
internal static class MonitorCommand
{
    // Each line is made on the thread of its command, which may be an event loop.
    private const int ShownBytesMax = 4 << 10;

    public static NodeCommand[] All => [NodeCommand.Immediate("monitor", 1, Begin) with { MayWait = true }];

    public static void Show(RedisClient client, Request request)
    {
        // An unknown command may be a password that was typed in the wrong place.
        if (AccessRules.Of(request) is not { } rule || client.Login.IsMissing || request.Name == "monitor")
            return;
        long micros = (client.Node.Clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        foreach (RedisClient monitor in client.Node.Monitors.Value!)
        {
            if (!monitor.Login.Allows(Permissions.Operator))
            {
                monitor.Output.Abort();
                continue;
            }

            int shown = MaySee(monitor.Login, client, rule, request) ? request.Count : AccessRules.NameOf(request).Split('|').Length;
            monitor.Output.Push(Reply.Status($"{micros / 1_000_000m:F6} [{client.Database} {client.Address}]{Quoted(request, shown)}"));
        }
    }

    // The confirmation goes directly to the output, so that no line precedes it.
    private static Reply Begin(RedisClient client, Request request)
    {
        if (client.Transaction.IsOpen)
            return Reply.Error("ERR MONITOR isn't allowed for DENY BLOCKING client");
        client.Login.AuditChange("MONITOR", "Shows the commands of this node's clients.");
        client.Output.Push(Reply.Ok);
        ImmutableInterlocked.Update(ref client.Node.Monitors.Value!, all => all.Add(client));
        return Reply.None;
    }

    private static bool MaySee(ClientLogin user, RedisClient client, AccessRule rule, Request request) => rule.Scope switch
    {
        _ when request.Name is "auth" or "hello" or "acl" or "config" => false,
        AccessScope.Keys when CommandTable.KeysIn(request) is [_, ..] keys =>
            Array.TrueForAll(keys, key => user.Allows(Permissions.Read, client.Bucket, key)),
        _ => request.Name == "select" || user.Allows(Permissions.Read),
    };

    private static StringBuilder Quoted(Request request, int shown)
    {
        (var line, int left) = (new StringBuilder(), ShownBytesMax);
        foreach (byte[] part in request.Parts.AsSpan(0, shown))
        {
            line.Append(" \"");
            foreach (char letter in part.AsSpan(0, Math.Min(part.Length, left)))
            {
                int at = "\\\"\n\r\t\a\b".IndexOf(letter, StringComparison.Ordinal);
                _ = at >= 0 ? line.Append('\\').Append("\\\"nrtab"[at])
                    : letter is >= ' ' and <= '~' ? line.Append(letter)
                    : line.Append($"\\x{(int)letter:x2}");
            }

            line.Append('"');
            if ((left -= part.Length + 1) < 0)
                return line.Append(" \"(truncated)\"");
        }

        return line.Append(shown < request.Count ? " \"(redacted)\"" : "");
    }
}
