using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Legacy;

/// <summary>Runs the commands of an operation on keys that this node has read, and on no primary.</summary>
internal static class SlotOperations
{
    /// <param name="readings">One for each key.</param>
    public static Reply ApplyAtSlot(this KeyOperation operation, params ReadOnlySpan<KeyReading> readings)
    {
        (UsedKey[] keys, _, RespVersion resp, Request[] requests) = operation;
        for (int at = 0; at < keys.Length; at++)
        {
            readings[at].State.Resp = resp;
            if (keys[at].Watched is { } watched && (readings[at].State.IsChanged || watched != readings[at].Version))
                return resp.NullArray;
        }

        if (operation.IsTransaction || keys.Length > 1)
            return ApplyAll(operation, [.. readings]);
        return KeyCommand.ByName[requests[0].Name].Apply(readings[0].State, requests[0]);
    }

    private static Reply ApplyAll(KeyOperation operation, KeyReading[] readings)
    {
        Dictionary<EntryKey, KeyState> states =
            operation.Keys.Zip(readings, static (used, read) => (used.Key, read.State)).ToDictionary();
        var before = states.Values.Select(static state => (state, state.Value, state.IsChanged)).ToList();
        long valueBytes = 0;
        try
        {
            IEnumerable<Reply> replies = operation.Requests.Select(request => ApplyCommand(KeyCommand.ByName[request.Name], request));
            return operation.IsTransaction ? readings[0].State.BoundedArray(replies) : replies.Single();
        }
        catch (RedisException tooLarge)
        {
            before.ForEach(static old => old.state.Undo(old.Value, old.IsChanged));
            return tooLarge.Reply;
        }

        Reply ApplyCommand(KeyCommand command, Request request) => command.Run is null || command.HasOneKey(request)
            ? ApplyPart(command, request)
            : command.Combine([.. command.Split(request).Select(part => ApplyPart(command, part).UnlessError())]);

        // Each command goes through its whole values.
        Reply ApplyPart(KeyCommand command, Request request)
        {
            KeyState[] used = [.. command.KeysOf(request).Select(StateOf)];
            long bytesBefore = SizeOf(used);
            Reply reply = command.Apply(StateOf, request);
            return (valueBytes += Math.Max(bytesBefore, SizeOf(used))) <= 4 * used[0].ReplyBytesMax || !operation.IsTransaction
                ? reply
                : throw new RedisException("ERR the transaction has too many commands for a value of this size, so nothing was changed");
        }

        KeyState StateOf(byte[] name) => states.GetValueOrDefault(operation.Key with { Name = name }) ?? throw RedisException.OtherRelease;

        static long SizeOf(KeyState[] keys) => keys.Sum(static key => key.Value?.Size ?? 0);
    }
}
