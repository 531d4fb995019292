using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Tests.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Redis.Tests.Collections;

/// <summary>Runs commands against a replica as the core does: one read, the commands, one write.</summary>
internal static class Primary
{
    /// <param name="commands">Separated by semicolons.</param>
    /// <param name="meanwhile">Runs between the read and the write.</param>
    /// <returns>The replies, with spaces for the ends of lines.</returns>
    public static string Send(this Owner owner, string commands, Action? meanwhile = null)
    {
        VersionVector seen = owner.Set.Seen;
        Sibling[] found = StructuredValue.Read(owner.Set, owner.Now) is { ExpiresAtMillis: var end } value
            ? [new("", value.Payload, value.ContentType, null, end == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(end))]
            : [];
        var run = new CommandRun(found, owner.Now, valueBytesMax: 1 << 20, new RandomSource(1)) { IsUnordered = true };
        string replies = Join(commands, request =>
        {
            run.Run(new CommandOperation(request.Parts, IsResp3: false));
            return new Reply(run.LastReply);
        });
        meanwhile?.Invoke();
        if (!run.IsChanged)
            return replies;

        // As an unordered command, it deletes a value that has expired since it ran.
        if (run.ToPut(wasWritten: !seen.IsEmpty) is { } put && !(put.ExpiresAt?.ToUnixTimeMilliseconds() <= owner.Now))
            owner.Write(put, seen.IsEmpty ? null : seen).Refusal.ShouldBeNull();
        else if (!seen.IsEmpty)
            owner.Delete(seen);
        return replies;
    }

    public static string Send(this KeyState key, string commands) => Join(commands, request => KeyCommand.ByName[request.Name].Apply(key, request));

    private static string Join(string commands, Func<Request, Reply> run) => string.Concat(commands.Split(';')
        .Select(line => Encoding.Latin1.GetString(run(new Request(InlineRequest.Split(Encoding.UTF8.GetBytes(line)))).Bytes.Span)))
        .Replace("\r\n", " ", StringComparison.Ordinal).Trim();
}
