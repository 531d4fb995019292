using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Leaders;

/// <summary>Renames a sorted set from "old" to "k" in pieces.</summary>
public sealed class LargeDraftTests
{
    private const int Members = 240;
    private const string Before = "240,1,m7";
    private const string After = "0,240,m7";

    private TestWorld _world = null!;
    private string _bucket = "db0";
    private ulong _attempts;

    private NodeId[] Owners => _world.CandidatesOf(EntryKey.FromText(_bucket, "k"));

    [Theory]
    [InlineData("db0")]
    [InlineData("strong:db16")]
    public void The_pieces_replace_the_target_only_with_the_commit(string bucket)
    {
        TestTransaction aborted = Fill(bucket);
        Repeat(aborted, "kv.seal k");
        aborted.Abort();
        Look(Owners[1]).ShouldBe(Before);

        TestTransaction rename = Fill(bucket);
        Repeat(rename, "kv.seal k");
        rename.Start(TransactionAction.Commit).Finish().ShouldBe("");

        Look(Owners[1]).ShouldBe(After);
    }

    [Theory]
    [InlineData("db0", false)]
    [InlineData("db0", true)]
    [InlineData("strong:db16", false)]
    [InlineData("strong:db16", true)]
    [Trait(Tier.Name, Tier.Full)]
    public void One_name_is_whole_after_a_crash_at_any_message(string bucket, bool ofAllNodes)
    {
        var outcomes = new HashSet<string>();
        for (int last = 0, sent = 1; last < sent; last++)
        {
            TestTransaction rename = Fill(bucket);
            Repeat(rename, "kv.seal k");
            sent = 0;
            _world.Loses = (from, to, message) => (from.Node != to.Node || message is StoreWriteRequest)
                && (ofAllNodes || from.Node == Owners[0] || to.Node == Owners[0]) && sent++ >= last;
            rename.Start(TransactionAction.Commit);
            _world.Run();
            bool isAcknowledged = rename.HasResponse && rename.Finish().Length == 0;

            // A process does not outlive the loss of its writes, so it gets no message before its restart.
            HashSet<NodeId> crashed = ofAllNodes ? [.. _world.Nodes] : [Owners[0]];
            _world.Loses = (_, to, _) => crashed.Contains(to.Node);
            if (!ofAllNodes)
                _world.Split(Owners[0]);
            foreach (NodeId node in crashed.ToArray())
            {
                crashed.Remove(node);
                _world.Restart(node);
            }

            // Sweeps run meanwhile.
            _world.Advance(TimeSpan.FromSeconds(9));
            string found = Look(Owners[1]);
            found.ShouldBeOneOf(isAcknowledged ? [After] : [Before, After], $"after {last} messages");
            outcomes.Add(found);
        }

        outcomes.Count.ShouldBe(2);
    }

    // Only m7 has the score 0, and the order of the scores is not that of the names.
    private static int ScoreOf(int member) => (member + Members - 7) * 77 % Members;

    private TestTransaction Fill(string bucket)
    {
        (_world, _bucket) = (OrderWorld.Of(3), bucket);
        Begin(Owners[0]).Commit("zadd k 0 m7", $"zadd old {string.Join(' ', Enumerable.Range(0, Members).Select(at => $"{ScoreOf(at)} m{at}"))}");
        TestTransaction rename = Begin(Owners[0]);
        Repeat(rename, "kv.pace k");
        foreach (int[] some in Enumerable.Range(0, Members).Chunk(Members / 4))
        {
            var piece = new Piece(CollectionType.SortedSet, [.. some.Select(at => new Member(Encoding.ASCII.GetBytes($"m{at}"), new([]) { Score = ScoreOf(at) }))]);
            var add = new CommandOperation(PieceSteps.AddRequest("k"u8.ToArray(), piece).Parts, IsResp3: false);
            rename.Send(TransactionAction.Run, [new TransactionStep(EntryKey.FromText(bucket, "k"), add)]).Finish().ShouldBe("OK");
        }

        rename.Run("zcard k").ShouldBe("1");
        Repeat(rename, "kv.filled k");
        rename.Run("del old", "zcard k").ShouldBe($"1,{Members}");
        return rename;
    }

    private TestTransaction Begin(NodeId node) => new(_world, node, _bucket, ++_attempts);

    private void Repeat(TestTransaction transaction, string step)
    {
        for (int tries = 0; transaction.Run(step) is not "1" and var reply; tries++)
        {
            (reply, tries < 100).ShouldBe(("0", true));
            _world.Advance(TimeSpan.FromMilliseconds(10));
        }
    }

    // It reads every page of both keys.
    private string Look(NodeId node)
    {
        for (int tries = 0; ; tries++)
        {
            TestTransaction read = Begin(node);
            string found = read.Run("zrandmember old 999", "zrandmember k 999", "zrange k 0 -1");
            read.Abort();
            if (found.Split(',') is [var old, var renamed, var byScore])
                return $"{old.Count('m')},{renamed.Count('m')},{byScore.Split(' ')[0]}";
            tries.ShouldBeLessThan(10, found);
            _world.Advance(TimeSpan.FromSeconds(1));
        }
    }
}
