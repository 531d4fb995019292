using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class RegisterCommitTests
{
    private const string Bucket = "strong:db16";
    private const string Both = "incr k;incr b";

    private static readonly EntryKey Key = EntryKey.FromText(Bucket, "k");

    private TestWorld _world = null!;
    private TestPrograms _programs = null!;

    public RegisterCommitTests() => Found(nodes: 3);

    private NodeId Primary => _world.CandidatesOf(Key)[0];

    private NodeId Other => _world.CandidatesOf(Key)[2];

    [Fact]
    public void A_transaction_through_another_node_than_the_primary_takes_three_round_trips()
    {
        _programs.Delays = (from, to, _) => from.Node != to.Node;

        (List<string> result, int hops) = (_programs.Start(Other, Both), 0);
        for (; result.Count == 0 && hops < 40; hops++)
            _programs.Release();

        (result[0], hops).ShouldBe(("2,2", 6));
    }

    [Fact]
    public void The_reply_does_not_wait_for_the_decision()
    {
        _programs.Delays = (_, _, message) => StepOf(message)?.Verb == TransactionVerb.DecideCommit;

        _programs.Start(Other, Both).ShouldBe(["2,2"]);
    }

    [Fact]
    public void The_registers_of_one_primary_share_the_message_of_a_step()
    {
        Found(nodes: 5);
        _world.SplitsSteps = false;

        _programs.Run(Primary, string.Join(';', Enumerable.Range(0, 40).Select(at => $"!set key{at} 2")));

        _world.Trace.Count(sent => StepOf(sent.Message)?.Verb == TransactionVerb.Prepare).ShouldBeInRange(2, 5);
        _world.Trace.ShouldNotContain(sent => sent.Message is GatewayOfferRequest);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public void A_client_gets_its_reply_and_one_effect_whenever_the_primary_dies(int nodes)
    {
        for (int last = 0, sent = 1; last < sent; last++)
        {
            Found(nodes);
            (sent, NodeId dying) = (0, Primary);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying) && sent++ >= last;
            List<string> result = _programs.Start(Other, Both);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying);
            Array.ForEach([.. _world.Nodes.Where(node => node != dying)], node => _world.Disconnect(node, dying));

            _programs.Finish(result).ShouldBe("2,2", $"after {last} messages");
            _programs.Run(Other, "get k;get b").ShouldBe("2,2", $"after {last} messages");
        }
    }

    [Fact]
    public void A_fence_at_another_owner_refuses_the_late_intent_of_the_holder()
    {
        var late = new TestTransaction(_world, Primary, Bucket, 1, isRepeated: false);
        late.Run("incr k", "incr b");
        _programs.Delays = (_, _, message) => message is RegisterRequest { Operation: TransactionOperation { IsPinned: true } };
        late.Start(TransactionAction.Commit);
        TransactionOperation staged = _world.Trace.Select(sent => StepOf(sent.Message)).Single(step => step?.Verb == TransactionVerb.Stage)!;
        (StoreKey key, var fence) = (staged.Keys[0], new TransactionOperation(TransactionVerb.Fence, staged.Id) { Decision = staged.Decision });

        ulong call = _world.Ask(
            new Address(Other, ActorRole.Replica, (ulong)_world.Ring.PartitionOf(key)),
            to => new RegisterRequest(key, RegisterRequest.Naming(key, TimeSpan.FromSeconds(1)), 0, false, 0, to) { Operation = fence });
        TransactionCodec.DecodeReply(_world.Wait<RegisterResponse>(call).ToStepResult().Value.Reply)!.Version.ShouldBe(0UL);
        _programs.Delays = (_, _, _) => false;
        _programs.Release();

        (late.Finish(), _programs.Run(Other, "get k;get b")).ShouldBe(("PreconditionFailed", "1,1"));
    }

    [Fact]
    public void Requests_share_a_commit_and_each_has_a_version_below_those_of_later_writes()
    {
        StrongResult[] results = RunAsGroup([.. Enumerable.Repeat<StrongStep[]>([Put("k"), Put("b")], 20)]);

        long first = results[0].Steps[0].Version;
        results.Select(result => result.Steps[0].Version - first).ShouldBe(Enumerable.Range(0, 20).Select(at => (long)at));
        _world.Trace.Count(sent => StepOf(sent.Message)?.Verb == TransactionVerb.Stage).ShouldBe(1);
        VersionAfter(Put("k") with { IfVersion = first + 19 }).ShouldBeGreaterThan(first + 19);
    }

    [Fact]
    public void A_guessed_version_fails_in_the_replay_as_it_has_in_the_draft()
    {
        long one = RunAsGroup([Put("k"), Put("b")])[0].Steps[0].Version, two = RunAsGroup([Put("k"), Put("b")])[0].Steps[0].Version;
        long guess = two + (two - one);

        StrongResult[] results = RunAsGroup([Put("k"), Put("b")], [Put("k") with { IfVersion = guess }, Put("b")]);

        (results[0].Steps[0].Version, results[1].Succeeded).ShouldBe((guess, false));
        VersionAfter(new StrongStep(StepKind.Get, Key.Name)).ShouldBe(guess);
    }

    [Fact]
    public void The_waits_of_a_queue_for_a_blocked_register_do_not_add_up()
    {
        new TestTransaction(_world, Primary, Bucket, 1).Run("incr k");

        ulong[] calls = [.. Enumerable.Range(2, 20).Select(at => _world.Ask(new Address(Primary, ActorRole.Transactions, 0), to => new TransactionRequest(
            new((ulong)at, at, RequestOptions.Default) { Keys = [Key], MayShare = true, ReportsVersions = true },
            TransactionAction.Run, [new(Key, null)], IsFirst: true, to)))];
        _world.Advance(TimeSpan.FromSeconds(4));

        calls.Select(call => _world.Reply<TransactionResponse>(call)?.Error?.Code).ShouldAllBe(code => code == KvErrorCode.PreconditionFailed);
    }

    private static StrongStep Put(string key) => Registers.RegisterWorld.Put("v", key);

    private static TransactionOperation? StepOf(Message message) => (message as StepsRequest)?.Steps[0].Operation as TransactionOperation;

    private long VersionAfter(StrongStep step) => _world.Wait<RegisterResponse>(
        _world.Ask(Primary, to => new GatewayStrongRequest(new(Bucket, [step]), to))).Result.Value.Steps[0].Version;

    // They gather behind an attempt that then aborts.
    private StrongResult[] RunAsGroup(params StrongStep[][] requests)
    {
        var coordinator = new Address(Primary, ActorRole.Transactions, 0);
        RegisterParts[] all = [.. requests.Select(steps => new RegisterParts(new(Bucket, steps) { Id = $"{_world.Random.NextUInt64()}" }))];
        TransactionAttempt[] attempts = [.. all.Prepend(all[0]).Select(parts => new TransactionAttempt(_world.Random.NextUInt64(), 0, RequestOptions.Default)
        {
            Keys = parts.Registers, MayShare = true, ReportsVersions = true, Style = TransactionStyle.Blind,
        })];
        Array.ForEach(attempts, attempt => Ask(attempt, TransactionAction.Begin, []));
        _world.Post(coordinator, new TransactionAborted(attempts[0].Number));
        _world.Run();
        var commits = all.Zip(attempts[1..], (parts, attempt) =>
        {
            TransactionStep[] steps = [.. parts.Registers.Select((key, at) => new TransactionStep(key, new(parts.CommandOf(new(at, StepsMode.Run)), false)))];
            StepsDecision ran = parts.Decide(_world.Wait<TransactionResponse>(Ask(attempt, TransactionAction.Run, steps)).Replies).Value;
            return (parts, pending: parts.Join(ran, replies: []).Value, call: Ask(attempt, TransactionAction.Commit, []));
        }).ToArray();
        return [.. commits.Select(one => one.parts.WithVersions(_world.Wait<TransactionResponse>(one.call).Result!.Value, one.pending)!)];

        ulong Ask(TransactionAttempt attempt, TransactionAction action, TransactionStep[] steps) =>
            _world.Ask(coordinator, to => new TransactionRequest(attempt, action, steps, action == TransactionAction.Begin, to));
    }

    private void Found(int nodes)
    {
        _world = OrderWorld.Of(nodes);
        _programs = new TestPrograms(_world) { Bucket = Bucket };
        foreach (NodeId node in _world.Nodes)
            _world.RunAll(node, [.. Enumerable.Range(0, 40).Select(at => $"set route{at} 1")]);
        _programs.Run(Primary, Both).ShouldBe("1,1");
        _world.Trace.Clear();
    }
}
