using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Harness.OrderWorld;

namespace AkkaKv.Core.Tests.Gateway;

/// <summary>A write that removes something removes the right thing, or fails.</summary>
public sealed class RemovalTests
{
    private static readonly EntryKey Plain = EntryKey.FromText("b", "k");

    private TestWorld _world = Of(nodes: 5, formats: FormatLevels.Newest);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_plain_delete_removes_the_value_of_a_transaction_that_is_only_prepared(bool isLeaderCutOff)
    {
        NodeId[] owners = _world.CandidatesOf(Key);
        string other = Enumerable.Range(0, 100).Select(at => $"j{at}")
            .First(name => _world.CandidatesOf(EntryKey.FromText(Key.Bucket, name))[0] != owners[0]);
        var programs = new TestPrograms(_world) { Delays = (_, _, sent) => OriginWorld.TasksOf(sent).Any(task => task is DecideTask) };
        new TestTransaction(_world, _world.Nodes.Except(owners).First(), Key.Bucket, number: 1).Commit("set k 1", $"set {other} 2");
        if (isLeaderCutOff)
            _world.Split(owners[0]);

        ulong delete = Delete(owners[2], Key, context: null);
        _world.Advance(TimeSpan.FromMilliseconds(400));
        programs.Delays = (_, _, _) => false;
        programs.Release();

        _world.Wait<PutResponse>(delete).Result.Error.ShouldBeNull();
        _world.Heal().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(0, 3, false)]
    [InlineData(1, 3, false)]
    [InlineData(2, 3, false)]
    [InlineData(0, 3, true)]
    [InlineData(0, 2, false)]
    [InlineData(0, 5, false)]
    public void Two_pops_get_different_elements_while_an_owner_pauses(int paused, int n, bool haveContext)
    {
        _world = MajorityRuleTests.Found(n > 3 ? MajorityRule.Refuse : MajorityRule.Default, Plain.Bucket, new(N: n));
        NodeId[] owners = _world.OwnersOf(Plain);
        ResultsOf(Send(owners[0], """[{"op":"push","path":"","values":[1,2,3]}]"""));
        CausalContext? read = haveContext ? _world.Get(owners[0], Plain).Value.Context : null;
        var network = new TestPrograms(_world) { Delays = (from, to, _) => from.Node != to.Node && (from.Node == owners[paused] || to.Node == owners[paused]) };

        ulong[] pops = [Pop(owners[paused], read), Pop(owners[(paused + 1) % 3], read)];
        _world.Advance(TimeSpan.FromMilliseconds(300));
        network.Delays = (_, _, _) => false;
        network.Release();

        pops.Select(ResultsOf).ToArray().ShouldBe(["[[3]]", "[[2]]"], ignoreOrder: true);
    }

    [Fact]
    public void A_plain_delete_removes_an_ordered_value_that_its_owner_has_not_applied()
    {
        NodeId[] owners = _world.CandidatesOf(Plain);
        TestPrograms network = DelayCommitsTo(owners[1]);
        _world.Wait<PutResponse>(_world.StartPut(owners[0], Plain, "v", options: new(W: 3) { Order = WriteOrder.Replace }))
            .Result.Error.ShouldBeNull();

        ulong delete = Delete(owners[1], Plain, context: null);
        Resume(network);

        _world.Wait<PutResponse>(delete).Result.Error.ShouldBeNull();
        _world.Heal(Plain).ShouldBeEmpty();
    }

    [Fact]
    public void A_plain_update_sees_an_ordered_one_that_its_owner_has_not_applied()
    {
        EntryKey key = Enumerable.Range(0, 100).Select(at => EntryKey.FromText("b", $"k{at}"))
            .First(one => _world.OwnersOf(one)[0] != _world.CandidatesOf(one)[0]);
        NodeId first = _world.OwnersOf(key)[0];
        TestPrograms network = DelayCommitsTo(first);
        ResultsOf(Increment(new(W: 3) { Order = WriteOrder.IfUnchanged })).ShouldBe("[1]");

        ulong second = Increment(RequestOptions.Default);
        Resume(network);

        ResultsOf(second).ShouldBe("[2]");

        ulong Increment(RequestOptions options) => _world.Ask(first, to => new GatewayPutRequest(
            key, new("""[{"op":"increment","path":"/n"}]"""u8.ToArray(), ContentTypes.Update), options, to));
    }

    [Fact]
    public void Pops_beside_other_operations_get_different_elements_and_remove_only_what_was_read()
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        ResultsOf(Send(owners[0], """[{"op":"push","path":"/jobs","values":[1,2,3]},{"op":"set","path":"/cart/milk","value":1}]"""));
        CausalContext? read = _world.Get(owners[0], Plain).Value.Context;
        ResultsOf(Send(owners[0], """[{"op":"set","path":"/cart/tea","value":1}]"""));
        var network = new TestPrograms(_world) { Delays = (from, to, _) => from.Node != to.Node && (from.Node == owners[0] || to.Node == owners[0]) };

        ulong[] pops = [.. owners.Take(2).Select(owner => Send(owner, """[{"op":"pop","path":"/jobs"},{"op":"unset","path":"/cart"}]""", read))];
        _world.Advance(TimeSpan.FromMilliseconds(300));
        network.Delays = (_, _, _) => false;
        network.Release();

        pops.Select(pop => ResultsOf(pop)[..4]).ToArray().ShouldBe(["[[3]", "[[2]"], ignoreOrder: true);
        string value = Encoding.ASCII.GetString(_world.Get(owners[2], Plain, new(R: 3)).Value.Siblings.ShouldHaveSingleItem().Value.Span);
        value.ShouldContain("tea");
        value.ShouldNotContain("milk");
    }

    [Theory]
    [InlineData(10)]
    [InlineData(10_000)]
    public void A_delete_that_would_leave_a_prolonged_value_is_refused(int bytes)
    {
        NodeId node = _world.OwnersOf(Plain)[1];
        _world.Put(node, Plain, new string('v', bytes));
        CausalContext? read = _world.Get(node, Plain).Value.Context;
        ResultsOf(Send(node, """[{"op":"expire","path":"","ttl":"30m"}]""", read));

        _world.Wait<PutResponse>(Delete(node, Plain, read)).Result.Error.ShouldBe(UpdateErrors.Renewed());
        _world.Wait<PutResponse>(Delete(node, Plain, _world.Get(node, Plain).Value.Context)).Result.Error.ShouldBeNull();
        _world.Get(node, Plain).Value.Found.ShouldBeFalse();
    }

    [Theory]
    [InlineData(10)]
    [InlineData(10_000)]
    public void A_delete_at_an_owner_that_has_missed_the_prolongation_is_refused(int bytes)
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        _world.Put(owners[0], Plain, new string('v', bytes));
        CausalContext? read = _world.Get(owners[0], Plain).Value.Context;
        _world.Loses = (_, to, _) => to.Node == owners[2];
        ResultsOf(Send(owners[0], """[{"op":"expire","path":"","ttl":"30m"}]""", read));
        _world.Loses = (_, _, _) => false;

        _world.Wait<PutResponse>(Delete(owners[2], Plain, read)).Result.Error.ShouldBe(UpdateErrors.RenewedElsewhere());
        _world.Wait<PutResponse>(Delete(owners[2], Plain, _world.Get(owners[2], Plain).Value.Context)).Result.Error.ShouldBeNull();
        _world.Get(owners[0], Plain, new(R: 3)).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public void A_pop_never_ignores_a_push_that_its_context_covers()
    {
        (NodeId primary, NodeId lone) = (_world.CandidatesOf(Plain)[0], _world.CandidatesOf(Plain)[2]);
        ResultsOf(Send(primary, """[{"op":"push","path":"","values":[1]}]"""));
        _world.Split(lone, _world.Nodes.Except(_world.OwnersOf(Plain)).First());
        CausalContext? pushed = _world.Wait<PutResponse>(Send(lone, """[{"op":"push","path":"","values":[2]}]""")).Result.Value.Context;

        _world.Wait<PutResponse>(Pop(primary, pushed)).Result.Error.ShouldBe(UpdateErrors.Behind());
        _world.Heal();
        ResultsOf(Pop(primary, pushed)).ShouldBe("[[2]]");
    }

    [Theory]
    [InlineData(10, WriteOrder.Concurrent)]
    [InlineData(10, WriteOrder.Replace)]
    [InlineData(10_000, WriteOrder.Concurrent)]
    public void A_put_replaces_the_value_that_it_has_read_although_that_was_prolonged_since(int bytes, WriteOrder first)
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        _world.Wait<PutResponse>(_world.StartPut(owners[0], Plain, new string('v', bytes), options: new() { Order = first }));
        CausalContext? read = _world.Get(owners[0], Plain).Value.Context;
        Prolong(owners[1]);
        Prolong(owners[0]);

        _world.Put(owners[2], Plain, "new", read).Value.Siblings.ShouldBe(1);

        ValuesOf(owners[0]).ShouldBe(["new"]);
    }

    [Fact]
    public void A_value_that_was_prolonged_with_an_id_stays_writable_at_an_owner_that_is_behind()
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        CausalContext? read = _world.Put(owners[0], Plain, "a").Value.Context;
        ResultsOf(Send(owners[0], """{"id":"1","operations":[{"op":"expire","path":"","ttl":"30m"}]}""", read));
        _world.Split(owners[2], _world.Nodes.Except(owners).First());
        CausalContext? newest = _world.Put(owners[0], Plain, "b", read).Value.Context;

        _world.Put(owners[2], Plain, "c", newest).Error.ShouldBeNull();

        _world.Heal(Plain).ShouldBe(["c"]);
    }

    [Fact]
    public void A_put_keeps_a_prolonged_value_that_it_has_not_read()
    {
        NodeId node = _world.OwnersOf(Plain)[0];
        CausalContext? read = _world.Put(node, Plain, "read").Value.Context;
        _world.Put(node, Plain, "unread", read);
        Prolong(node);

        _world.Put(node, Plain, "new", read);

        ValuesOf(node).ShouldBe(["unread", "new"], ignoreOrder: true);
    }

    [Fact]
    public void A_prolonged_value_names_its_first_write()
    {
        _world = Of(nodes: 3);
        _world.Put(_world.Nodes[0], Plain, "v");

        Prolong(_world.Nodes[0]);

        SiblingSetCodec.TryDecode(_world.Trace.Select(sent => sent.Message).OfType<ReplicaMergeRequest>().Last().Object, out SiblingSet sent).ShouldBeTrue();
        (sent.Plain[0].Content.IsRenewed, sent.Plain[0].Content is RenewedContent).ShouldBe((true, true));
    }

    [Theory]
    [InlineData("0101070000000000000002010002420100000000000000E8030000000000000176")]
    [InlineData("0101070000000000000002010002C20700000000000000010100000000000000E8030000000000000176")]
    public void A_prolonged_value_keeps_its_bytes(string hex)
    {
        byte[] stored = Convert.FromHexString(hex);

        SiblingSetCodec.TryDecode(stored, out SiblingSet set).ShouldBeTrue();
        (set.Plain[0].Content.IsRenewed, set.Plain[0].Content.ExpiresAtMillis).ShouldBe((true, 1000));
        SiblingSetCodec.Encode(set).ToArray().ShouldBe(stored);
    }

    [Fact]
    public void A_late_copy_does_not_replace_one_that_its_node_has_missed()
    {
        NodeId[] owners = _world.OwnersOf(Plain);
        _world.Loses = (from, to, _) => from.Node != to.Node && to.Node == owners[0];
        _world.Wait<PutResponse>(Copy(owners[1], "[2]")).Result.Error.ShouldBeNull();
        (_world.Loses, _world.WallNow) = ((_, _, _) => false, _world.WallNow.AddSeconds(5));

        _world.Wait<PutResponse>(Copy(owners[0], "[1]")).Result.Error.ShouldBe(UpdateErrors.ValueChanged());
        _world.Get(owners[0], Plain, new(R: 3)).Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "[2]"u8]);

        ulong Copy(NodeId node, string json) => _world.Ask(node, to => new GatewayPutRequest(
            Plain, new PutRequest(Encoding.ASCII.GetBytes(json), ContentTypes.Structured) { WrittenAt = _world.WallNow }, new(Mode: QuorumMode.Strict), to));
    }

    [Theory]
    [InlineData(true, "set {t}k 1", "del {t}k")]
    [InlineData(true, "set {t}k 1;del {t}k")]
    [InlineData(true, "rpush {t}k 1", "lpop {t}k")]
    [InlineData(false, "set {t}other 1", "del {t}other", "del {t}k")]
    public void The_version_of_an_absent_strong_key_changes_when_it_comes_and_goes(bool changes, params string[] transactions)
    {
        ulong number = 0;
        for (int round = 0; round < 2; round++)
        {
            string watched = Execute("kv.version {t}k");
            Array.ForEach(transactions, one => Execute(one));
            (Execute("kv.version {t}k") != watched).ShouldBe(changes);
        }

        string Execute(string lines) => new TestTransaction(_world, _world.Nodes[0], "strong:db16", ++number).Execute(lines.Split(';'));
    }

    private TestPrograms DelayCommitsTo(NodeId node) =>
        new(_world) { Delays = (_, to, sent) => to.Node == node && !IsAppend(sent) && RaftMessagesOf(sent).Any(one => one is Heartbeat) };

    private void Resume(TestPrograms network)
    {
        _world.Advance(TimeSpan.FromMilliseconds(10));
        network.Delays = (_, _, _) => false;
        network.Release();
    }

    private void Prolong(NodeId node) => ResultsOf(Send(node, """[{"op":"expire","path":"","ttl":"30m"}]""", _world.Get(node, Plain).Value.Context));

    private IEnumerable<string> ValuesOf(NodeId node) => _world.Get(node, Plain, new(R: 3)).Value.Siblings.Select(one => Encoding.ASCII.GetString(one.Value.Span));

    private ulong Delete(NodeId node, EntryKey key, CausalContext? context) =>
        _world.Ask(node, to => new GatewayDeleteRequest(key, context, RequestOptions.Default, to));

    private ulong Pop(NodeId node, CausalContext? context = null) => Send(node, """{"operations":[{"op":"pop","path":""}]}""", context);

    private ulong Send(NodeId node, string update, CausalContext? context = null) => _world.Ask(
        node, to => new GatewayPutRequest(Plain, new(Encoding.ASCII.GetBytes(update), ContentTypes.Update, context), RequestOptions.Default, to));

    private string ResultsOf(ulong call) => Encoding.ASCII.GetString(_world.Wait<PutResponse>(call).Result.Value.Results.Span);
}
