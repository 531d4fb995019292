using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Commands on names that cannot be stored. Such a key is always absent, so its commands need no other node.</summary>
internal static class AbsentKeys
{
    /// <exception cref="RedisException">The command would create the key.</exception>
    public static Reply Run(KeyStep step, KeyState absent)
    {
        absent.Resp = step.Resp;
        Reply reply = KeyCommand.ByName[step.Request.Name].ApplyOrRefuse(absent, step.Request);
        return absent.Value is null
            ? reply
            : throw RedisException.Of(RequestErrors.KeyLength(step.Key.Name.Length, EntryKey.StoredNameBytesMax));
    }

    public static bool AreAmong(IReadOnlyList<KeyStep> steps)
    {
        for (int at = 0; at < steps.Count; at++)
        {
            if (!steps[at].Key.CanExist)
                return true;
        }

        return false;
    }

    /// <summary>Runs the steps of such keys here, and sends the others.</summary>
    /// <exception cref="RedisException">The transaction has ended.</exception>
    public static async ValueTask<Reply[]> RunAsync(KeyTransaction transaction, IReadOnlyList<KeyStep> steps)
    {
        Reply[] replies;
        try
        {
            replies = [.. steps.Select(step => step.Key.CanExist ? Reply.None : Run(step, transaction.StateOf(value: null)))];
        }
        catch (RedisException refusal)
        {
            throw transaction.Fail(refusal);
        }

        var sent = new Queue<Reply>(await transaction.SendAsync([.. steps.Where(static step => step.Key.CanExist)]));
        return [.. replies.Select((reply, at) => steps[at].Key.CanExist ? sent.Dequeue() : reply)];
    }
}
