using System.Runtime.ExceptionServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Execution;

/// <summary>Group commit: the transactions of this node that wait for the same keys run in turn, as one transaction. See ADR 99.</summary>
/// <remarks>
/// Invariant: all members have arrived before their group takes a key, and none is answered before its commit. So they are concurrent,
/// and their order in the group is a valid one.
/// </remarks>
internal sealed class TransactionGroups(ICommandStore commands, KeyStore store, int valueBytesMax, TimeProvider clock)
{
    /// <summary>The declared keys of a group, whose copies must fit into one response.</summary>
    public const int KeysMax = 256;

    private const int MembersMax = 64;

    // Past these no further member begins, because the earlier ones and the other nodes wait.
    private const int WrittenBytesMax = 256 << 10;
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMilliseconds(50);

    // The wait for the next transactions of the clients that were just answered. Two clients would otherwise alternate and never share.
    private static readonly TimeSpan ReturnPatience = TimeSpan.FromMilliseconds(2);

    private readonly Lock _lock = new();

    // By the keys of their latest groups.
    private readonly Dictionary<EntryKey, MemberQueue> _queues = [];

    /// <summary>True when a transaction may take the commands of one more that is independent of it.</summary>
    /// <remarks>Blocked clients and watchers must see the result of each.</remarks>
    public static async ValueTask<bool> HasRoomAsync(PrimaryTransaction transaction, TimeSpan runTime)
    {
        await transaction.TakeKeysAsync();
        transaction.IsShared = true;
        return !transaction.IsObserved && transaction.WrittenBytes < WrittenBytesMax && runTime < RunTimeMax;
    }

    /// <exception cref="RedisException">The attempt has failed. A refusal may be due to another member.</exception>
    public async ValueTask CommitAsync(GroupMember member)
    {
        (MemberQueue? queue, List<GroupMember>? first) = (null, null);
        lock (_lock)
        {
            queue = member.Keys.Select(key => _queues.GetValueOrDefault(key)).FirstOrDefault(static one => one is not null) ?? new();
            queue.Waiting.Add(member);
            if (queue.Keys.Count == 0)
                first = TakeGroup(queue);
            else if (queue.Waiting.Count >= queue.Expected)
                queue.Filled?.TrySetResult();
        }

        if (first is not null)
            _ = ServeAsync(queue, first);
        if (await member.Ended.Task is { } error)
            ExceptionDispatchInfo.Throw(error);
    }

    private async Task ServeAsync(MemberQueue queue, List<GroupMember> group)
    {
        Task effects = Task.CompletedTask;
        while (group.Count > 0)
        {
            (List<GroupMember> ended, Exception? error) = await RunAsync(group, queue.Keys);
            lock (_lock)
            {
                queue.Expected = Math.Min(queue.Waiting.Count + group.Count, queue.Window);
                queue.Window = Math.Min(MembersMax, 2 * (ended.Count < group.Count ? ended.Count : queue.Window));
                queue.Waiting.InsertRange(0, group.Except(ended));
                bool waits = ended.Count == group.Count && queue.Expected > Math.Max(1, queue.Waiting.Count);
                queue.Filled = waits ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            }

            if (error is null)
                effects = ended.Aggregate(effects, static (earlier, member) => member.AppendEffects(earlier));
            ended.ForEach(member => member.Ended.SetResult(error));
            if (queue.Filled is { } filled)
                await Task.WhenAny(filled.Task, Task.Delay(ReturnPatience, clock));

            // The queue lasts until its effects have run, so that those of the next member cannot overtake them.
            if (!effects.IsCompleted)
                await Task.WhenAny(effects, NextMemberAsync(queue));
            lock (_lock)
                group = TakeGroup(queue);
        }
    }

    private Task NextMemberAsync(MemberQueue queue)
    {
        lock (_lock)
        {
            (queue.Expected, queue.Filled) = (1, new(TaskCreationOptions.RunContinuationsAsynchronously));
            return queue.Waiting.Count > 0 ? Task.CompletedTask : queue.Filled.Task;
        }
    }

    private List<GroupMember> TakeGroup(MemberQueue queue)
    {
        foreach (EntryKey key in queue.Keys.Where(key => _queues.GetValueOrDefault(key) == queue))
            _queues.Remove(key);
        queue.Keys.Clear();
        List<GroupMember> group = [];
        foreach (GroupMember member in queue.Waiting.Take(queue.Window).TakeWhile(_ => queue.Keys.Count < KeysMax))
        {
            queue.Keys.UnionWith(member.Keys);
            group.Add(member);
        }

        queue.Waiting.RemoveRange(0, group.Count);
        foreach (EntryKey key in queue.Keys)
            _queues.TryAdd(key, queue);
        return group;
    }

    /// <returns>The members whose attempts have ended, and how. The others have had no effect.</returns>
    private async Task<(List<GroupMember> Ended, Exception? Error)> RunAsync(List<GroupMember> group, HashSet<EntryKey> keys)
    {
        List<GroupMember> concerned = group;
        try
        {
            using PrimaryTransaction transaction = Begin(group, keys);
            if (group is not [{ IsScript: false }])
                await transaction.BeginAsync();

            // The response has arrived on an event loop. A script leaves it by itself.
            if (group is [{ IsScript: false }, _, ..])
                await Task.Yield();
            (long began, int count) = (clock.GetTimestamp(), 0);
            do
            {
                concerned = [group[count]];
                await group[count++].Run(transaction);
            }
            while (count < group.Count && await HasRoomAsync(transaction, clock.GetElapsedTime(began)));
            concerned = group[..count];
            await transaction.CommitAsync();
            return (concerned, null);
        }
        catch (Exception error)
        {
            return (error is RedisException { Refusal: not null } ? group : concerned, error);
        }
    }

    private PrimaryTransaction Begin(List<GroupMember> group, HashSet<EntryKey> keys)
    {
        AttemptOptions oldest = group.MinBy(static member => member.Options.BeganAt)!.Options;
        return new(commands.Begin(oldest with { IsRepeated = group.Exists(static one => one.Options.IsRepeated) }), keys, valueBytesMax)
        {
            Now = store.Now,
            CopiesValues = group.Count > 2 || group.Exists(static member => member.IsScript),
            DefersWrites = true,
        };
    }

    private sealed class MemberQueue
    {
        /// <summary>Those of its latest group; empty before the first.</summary>
        public HashSet<EntryKey> Keys { get; } = [];

        public List<GroupMember> Waiting { get; } = [];

        /// <summary>The most members of the next group. It shrinks when a group takes keys for members that do not run.</summary>
        public int Window { get; set; } = MembersMax;

        /// <summary>The waiting members that complete <see cref="Filled"/>.</summary>
        public int Expected { get; set; }

        public TaskCompletionSource? Filled { get; set; }
    }
}
