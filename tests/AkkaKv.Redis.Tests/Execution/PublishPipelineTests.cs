using System.Net;
using AkkaKv.Redis.Tests.Security;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class PublishPipelineTests : StoreTest
{
    private TestNode _publisher = null!;
    private TestNode _other = null!;
    private Link _link = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _link = new Link(Store.Peers.Commands) { Other = new Link(Store.Peers.Commands) };
        (_publisher, _other) = (new TestNode(Store).Open(access: null, _link), new TestNode(Store).Open(access: null, _link.Other));
    }

    [Fact]
    public async Task A_pipeline_reaches_another_node_in_its_order_and_in_one_call()
    {
        await using TestConnection subscriber = _other.Connect();
        await subscriber.SendAsync("subscribe a");
        await subscriber.ReadAsync(until: ":1");
        int[] numbers = [.. Enumerable.Range(100, 100)];

        string replies = await _publisher.AskAsync(string.Join(';', numbers.Select(number => $"publish a {number}")));

        replies.ShouldBe(string.Join(' ', numbers.Select(_ => ":1")));
        (await subscriber.ReadAsync(until: "199")).ShouldBe(string.Join(' ', numbers.Select(number => $"*3 $7 message $1 a $3 {number}")));
        _link.Calls.ShouldBe(1);
    }

    [Fact]
    public async Task Each_message_of_a_batch_has_its_own_count_of_receivers()
    {
        await using TestConnection near = _publisher.Connect(), far = _other.Connect();
        await near.AskAsync("hello 3;subscribe a");
        await far.AskAsync("hello 3;subscribe a b;psubscribe a*;ssubscribe b");

        string replies = await _publisher.AskAsync("publish a 1;publish none 2;spublish b 3;spublish a 4;publish b \"\"");

        (replies, _link.Calls).ShouldBe((":3 :0 :1 :0 :1", 1));
    }

    [Fact]
    public async Task A_refused_or_a_large_message_runs_alone_between_two_batches()
    {
        string two = "publish a 1;publish a 2";

        string replies = await _publisher.AskAsync($"{two};publish {new string('c', 3000)} 1;publish a;{two}");
        await _publisher.AskAsync($"{two};publish a {new string('x', 40_000)};{two}");

        replies.ShouldMatch("^:0 :0 -[^-]*channel must have at most[^-]* -ERR wrong number[^-]* :0 :0$");
        _link.Calls.ShouldBe(2 + 3);
    }

    [Fact]
    public async Task A_refused_message_is_not_sent_to_other_nodes()
    {
        (await _publisher.AskAsync($"publish {new string('c', 2048)} 1;publish {new string('c', 2049)} 1")).ShouldStartWith(":0 -");

        _link.Calls.ShouldBe(1);
    }

    [Fact]
    public async Task Messages_inside_MULTI_are_queued()
    {
        (await _publisher.AskAsync("multi;publish a 1;publish a 2;discard")).ShouldBe("+OK +QUEUED +QUEUED +OK");

        _link.Calls.ShouldBe(0);
    }

    /// <summary>Counts the calls of one facade to the other.</summary>
    private sealed class Link(ICommandStore commands) : IFacadeHost
    {
        public Link? Other { get; init; }

        public int Calls { get; private set; }

        public string Self => "self";

        public IReadOnlyList<string> ReachablePeers => Other is null ? [] : ["other"];

        public ICommandStore Commands => commands;

        public bool IsFounded => true;

        public IFacadeHandler? Facade { get; set; }

        public async Task<long> PublishAsync(string node, byte[] channel, byte[] message) => await Call().DeliverAsync(channel, message);

        public Task<ReadOnlyMemory<byte>> AskAsync(string node, ReadOnlyMemory<byte> call) => Call().AnswerAsync(call);

        public IEnumerable<string> ReachableMembersAt(ulong token) => throw new NotSupportedException();

        public Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<DnsEndPoint?> EndpointOfAsync(string node) => throw new NotSupportedException();

        public Task AnnounceStopAsync(string node) => throw new NotSupportedException();

        public SplitSide SideOf(IReadOnlyCollection<string> nodes) => throw new NotSupportedException();

        public IEnumerable<string> PreferredPrimariesAmong(IReadOnlyCollection<string> nodes) => throw new NotSupportedException();

        public void WantExpiries() => throw new NotSupportedException();

        public void WantUnwatchedChanges() => throw new NotSupportedException();

        private IFacadeHandler Call()
        {
            Calls++;
            return Other!.Facade!;
        }
    }
}
