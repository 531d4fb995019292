using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Replica;

public sealed class RefusedWriteTests
{
    private static readonly NodeId Node = new("node-1");
    private static readonly StoreKey Key = StoreKey.Of("b", "k"u8);

    [Fact]
    public void A_change_that_only_a_refused_write_included_is_written_again_before_it_is_acknowledged()
    {
        var stager = new Stager();
        var actor = new SingleActor(Node, ActorRole.Replica, stager);

        actor.Receive(new StoreWriteResponse(0, StoreOutcome.Busy));

        stager.Outcomes.ToArray().ShouldBe([ReplicaOutcome.Busy]);
        actor.SentOf<StoreWriteRequest>().Count().ShouldBe(2);
        actor.Receive(new StoreWriteResponse(1, StoreOutcome.Done));
        stager.Outcomes.ToArray().ShouldBe([ReplicaOutcome.Busy, ReplicaOutcome.Done]);
    }

    [Fact]
    public void Missing_pages_do_not_hide_a_later_failure_of_the_store()
    {
        ReplicaOutcome? ended = null;
        var replica = new Address(Node, ActorRole.Replica, 0);
        var merge = new ReplicaMergeRequest(Key, ReadOnlyMemory<byte>.Empty, 0, replica);
        var actor = new SingleActor(
            Node, ActorRole.Request, new MergeCoordinator(replica, merge, [merge.Object, merge.Object], (_, outcome) => ended = outcome));

        actor.Receive(new ReplicaMergeResponse(0, ReplicaOutcome.PagesMissing));
        actor.Receive(new ReplicaMergeResponse(0, ReplicaOutcome.StoreFailed));

        ended.ShouldBe(ReplicaOutcome.StoreFailed);
    }

    /// <summary>Writes a record. Its refusal brings a change that the record includes, as the end of a catch-up does.</summary>
    private sealed class Stager : Actor, IRecordRules<string, int>
    {
        private readonly StagedRecords<string, int> _records;

        public Stager() => _records = new(this, StoreSpace.Objects);

        public List<ReplicaOutcome> Outcomes { get; } = [];

        public override void Start(IActorContext context) =>
            _records.Write(context, _records.BeginUnread(Key, 0, "old"), "new", Encode("new"), 1);

        public override void Receive(IActorContext context, Message message) => _records.OnWritten(context, (StoreWriteResponse)message);

        public void Finish(IActorContext context, int change, ReplicaOutcome outcome)
        {
            Outcomes.Add(outcome);
            if (change == 1)
                _records.Change(context, Key, 2);
        }

        public void Apply(IActorContext context, StagedWork<string, int> work, int change) =>
            _records.FinishWhenDurable(context, work, change);

        public ReadOnlyMemory<byte> Encode(string record) => System.Text.Encoding.UTF8.GetBytes(record);

        public bool TryDecode(StoreKey key, ReadOnlyMemory<byte> bytes, out string record) => throw new NotSupportedException();

        public bool TryHeal(IActorContext context, StagedWork<string, int> work) => false;

        public WriteTraits TraitsOf(IActorContext context, StagedWrite<string, int> write) => default;

        public void OnLoaded(IActorContext context, StagedWork<string, int> work) { }

        public void OnWritten(IActorContext context, StagedWrite<string, int> write, StoreOutcome outcome) { }

        public void OnForgotten(StoreKey key) { }
    }
}
